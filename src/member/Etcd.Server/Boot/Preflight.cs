using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary>Checks of a member's files and settings that callers make before it starts.</summary>
public static class Preflight
{
    /// <summary>Whether the data directory belongs to a member already. The settings of a first start are ignored then.</summary>
    public static bool HasBegun(IFileSystem files, MemberOptions options)
    {
        try
        {
            return WriteAheadLog.Exists(files, options.LogDirectory);
        }
        catch (UnauthorizedAccessException)
        {
            return true; // The start says whose the folder is.
        }
    }

    /// <summary>Whether there is a log, or a database with applied entries. What cannot be read counts as data.</summary>
    public static bool HasData(IFileSystem files, MemberOptions options) =>
        HasBegun(files, options) || StartSurvey.HasRemains(files, options);

    /// <summary>Checks, as a start does, that this user may use the data directory and its files. It changes nothing.</summary>
    /// <exception cref="BootException">It may not.</exception>
    public static void CheckAccess(IFileSystem files, MemberOptions options) => DataDirectory.Check(files, options, Logger.None);

    /// <summary>Checks, as a first start does, that <c>--initial-cluster</c> is well formed and names this member.</summary>
    /// <exception cref="BootException">It does not.</exception>
    public static void CheckInitialCluster(MemberOptions options) => NewMember.Parse(options.InitialCluster, options.Name);
}
