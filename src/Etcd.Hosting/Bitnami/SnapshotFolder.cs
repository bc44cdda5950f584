using System.Globalization;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Bitnami;

/// <summary>The snapshots of the charts' disaster recovery, under the names that Bitnami's image gives them.</summary>
internal sealed class SnapshotFolder(BitnamiVariables variables)
{
    private const string NameFormat = "'db-'yyyy-MM-dd_HH-mm";

    private readonly string _path = variables.Or("ETCD_SNAPSHOTS_DIR", "/snapshots");

    /// <returns>The paths of those that are complete, oldest first.</returns>
    public string[] List() => !Directory.Exists(_path) ? [] :
    [
        .. Directory.GetFiles(_path).Order(StringComparer.Ordinal).Where(static file =>
            DateTime.TryParseExact(Path.GetFileName(file), NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _)),
    ];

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
}
