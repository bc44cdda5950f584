using System.Globalization;
using Etcd.Server.Boot;

namespace Etcd.App.Bitnami;

/// <summary>The snapshots of the charts' disaster recovery, under the names that Bitnami's image gives them.</summary>
internal sealed class SnapshotFolder(BitnamiVariables variables)
{
    private const string NameFormat = "'db-'yyyy-MM-dd_HH-mm";

    private readonly string _path = variables.Or("ETCD_SNAPSHOTS_DIR", "/snapshots");

    /// <returns>The paths of those that are complete, oldest first.</returns>
    public string[] List() => Find(new EnumerationOptions { IgnoreInaccessible = false });

    /// <summary>The charts tell only their job of a subfolder, and it may as well be another release's.</summary>
    /// <exception cref="BootException">One has snapshots, which the job would replace by those of an empty cluster.</exception>
    public void CheckSubfolders()
    {
        if (Find(new EnumerationOptions { RecurseSubdirectories = true }) is [.., var last])
        {
            throw new BootException(
                $"no pod has data, and there is the snapshot {last}",
                "in extraEnvVars, set ETCD_SNAPSHOTS_DIR to the folder of this release's snapshots, even if it has none yet");
        }
    }

    /// <summary>Deletes the oldest only after a new one is there.</summary>
    /// <param name="saveAsync">Writes a snapshot to that path, or throws.</param>
    public async Task AddAsync(DateTimeOffset now, Func<string, Task> saveAsync)
    {
        if (!int.TryParse(variables.Or("ETCD_SNAPSHOT_HISTORY_LIMIT", "1"), CultureInfo.InvariantCulture, out int kept) || kept < 1)
            throw new BootException("ETCD_SNAPSHOT_HISTORY_LIMIT is not a number above 0", "correct snapshotHistoryLimit in the values");
        Directory.CreateDirectory(_path);
        string added = Path.Combine(_path, now.UtcDateTime.ToString(NameFormat, CultureInfo.InvariantCulture));
        await saveAsync(added);
        foreach (string old in List().Where(file => file != added).SkipLast(kept - 1))
            File.Delete(old);
    }

    private string[] Find(EnumerationOptions how) => !Directory.Exists(_path) ? [] :
    [
        .. Directory.GetFiles(_path, "*", how).Order(StringComparer.Ordinal).Where(static file =>
            DateTime.TryParseExact(Path.GetFileName(file), NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _)),
    ];
}
