using Etcd.Foundation.Files;
using Etcd.Server;
using Etcd.Store.AtRest;

namespace Etcd.Enrollment.Joining;

/// <summary>What is left of the data of a member that has lost its log. It is moved, never deleted.</summary>
internal sealed class LostData(MemberOptions options, TimeProvider clock)
{
    /// <summary>Each rejoin keeps a copy of the data, so a disk that damages every log would fill up.</summary>
    private const int MaxPerDay = 10;

    /// <summary>There is neither a log nor a database, nor a restore that was interrupted.</summary>
    public bool IsWiped => !Member.HasBegun(RealFileSystem.Instance, options) && !File.Exists(options.DatabasePath)
        && !Directory.Exists(Path.Combine(options.DataDirectory, MemberLayout.RestoreDraft))
        && !IsClosed(options.LogDirectory) && !IsClosed(options.SnapDirectory);

    public bool HasRecurred => Directory.Exists(options.DataDirectory)
        && Directory.GetDirectories(options.DataDirectory, $"{MemberLayout.LostPrefix}{clock.GetUtcNow():yyyyMMdd}T*").Length
            >= MaxPerDay;

    /// <returns>Where it is afterwards.</returns>
    /// <exception cref="IOException">The disk refused.</exception>
    public string[] SetAside()
    {
        string name = $"{MemberLayout.LostPrefix}{clock.GetUtcNow():yyyyMMdd'T'HHmmss.fff'Z'}";
        List<string> kept = [];
        // A folder of its own may be a mount point, so its files move into a folder inside it.
        if (Directory.Exists(options.WalDirectory) && Directory.GetFiles(options.WalDirectory) is [_, ..] segments)
        {
            kept.Add(Directory.CreateDirectory(Path.Combine(options.WalDirectory, name)).FullName);
            foreach (string segment in segments)
                File.Move(segment, Path.Combine(kept[0], Path.GetFileName(segment)));
            RealFileSystem.Instance.SyncDirectory(kept[0]);
            RealFileSystem.Instance.SyncDirectory(options.WalDirectory);
        }
        if (Directory.Exists(options.MemberDirectory))
        {
            kept.Add(Path.Combine(options.DataDirectory, name));
            Directory.Move(options.MemberDirectory, kept[^1]);
            RealFileSystem.Instance.SyncDirectory(options.DataDirectory);
        }
        return [.. kept];
    }

    /// <summary>What this user may not look at seems to be missing, as after a restore by root.</summary>
    private static bool IsClosed(string folder)
    {
        try
        {
            _ = Directory.GetFileSystemEntries(folder);
            return false;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return problem is not DirectoryNotFoundException;
        }
    }
}
