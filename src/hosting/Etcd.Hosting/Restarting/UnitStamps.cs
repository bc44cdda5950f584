using System.Globalization;
using Etcd.Certificates.Errors;
using Etcd.Foundation.Files;
using Etcd.Settings;

namespace Etcd.Hosting.Restarting;

/// <summary>What <c>etcd check</c> has found about a unit's files.</summary>
internal enum RecordedVerdict
{
    /// <summary>It has not tried them, or has failed for a cause that the member can see itself or that may pass.</summary>
    None,

    Passed,

    /// <summary>A credential has another secret than the running member.</summary>
    PassedWithNewSecrets,

    /// <summary>systemd cannot start the unit.</summary>
    Broken,
}

/// <summary>The sizes and times of the files from which systemd starts a unit. Only root can try most of them, so <c>etcd check</c> records
/// the state that it has tried, and the running member compares that record with the present files.</summary>
/// <remarks>The record is a word for the verdict, and then a line <c>SIZE:TIME PATH</c> for each file. It ends with the boot.</remarks>
internal sealed class UnitStamps
{
    /// <summary>systemd's own part of the key of every encrypted credential.</summary>
    private static readonly string[] s_hostFiles = ["/var/lib/systemd/credential.secret", "/etc/machine-id"];

    private readonly string _recordPath;

    /// <exception cref="SettingsException">Only systemd knows the path of an environment file.</exception>
    public UnitStamps(UnitFiles unit)
    {
        _recordPath = $"/run/etcd-check/{unit.Name}";
        UnitCredential[] credentials = [.. unit.Credentials];
        OfVariables = StampAll(ServiceUnit.FindEnvironmentFiles(unit));
        string[] files =
        [
            .. unit.Paths, .. unit.DropInFolders, .. credentials.Select(static each => each.Path),
            .. credentials.Any(static each => each.IsEncrypted) ? s_hostFiles : [],
        ];
        // Updates change these programs and folders all the time, so only their presence counts.
        OfUnit = [.. StampAll(files), .. ServiceUnit.FindNeededPaths(unit).Where(Path.Exists).Select(static path => $"exists {path}")];
    }

    /// <summary>Of the environment files. A file that this user cannot see has no line.</summary>
    public string[] OfVariables { get; }

    /// <summary>Of the unit, its drop-ins, its credentials, and the paths that systemd needs for it.</summary>
    public string[] OfUnit { get; }

    private IEnumerable<string> All => OfVariables.Concat(OfUnit);

    /// <summary>Needs root. A failure leaves the running member's verdict as it is.</summary>
    public void Record(RecordedVerdict verdict)
    {
        try
        {
            PublicFile.Write(_recordPath, string.Join('\n', All.Prepend($"{verdict}")));
        }
        catch (Exception failure) when (failure is PkiException or IOException or UnauthorizedAccessException)
        {
            // /run is read-only in some containers.
        }
    }

    /// <summary>What <c>etcd check</c> has found for exactly the present files.</summary>
    /// <param name="earlier">A file that it has and that is gone must be missing from the record too.</param>
    public RecordedVerdict FindVerdict(UnitStamps earlier) =>
        File.Exists(_recordPath) && File.ReadAllLines(_recordPath) is [var verdict, .. var tried]
        && All.All(tried.Contains) && !earlier.All.Select(PathIn).Except(All.Select(PathIn)).Intersect(tried.Select(PathIn)).Any()
        && Enum.TryParse(verdict, out RecordedVerdict known)
            ? known
            : RecordedVerdict.None;

    /// <summary>The time of the present record, which tells it from later ones.</summary>
    public DateTime ReadRecordTime() => File.GetLastWriteTimeUtc(_recordPath);

    private static string PathIn(string line) => line.Split(' ', 2)[^1];

    private static string[] StampAll(string[] paths) =>
    [
        .. from path in paths
           let file = new FileInfo(RealFileSystem.Instance.ResolvePath(path))
           where Path.Exists(path)
           select string.Create(CultureInfo.InvariantCulture, $"{(file.Exists ? file.Length : 0)}:{file.LastWriteTimeUtc.Ticks} {path}"),
    ];
}
