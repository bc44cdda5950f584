using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Restoring.Offline;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcdutl.Tests;

/// <summary>Everything that a server would read from a data directory, as lines.</summary>
internal static class DirectoryDump
{
    public static string[] Of(string dataDirectory) => Of(RealFileSystem.Instance, dataDirectory);

    public static string[] Of(IFileSystem files, string dataDirectory, string walDirectory = "")
    {
        MemberFolders folders = MemberFolders.Of(dataDirectory, walDirectory);
        return [.. Database(files, folders.Database), .. Log(files, folders)];
    }

    public static string[] Database(string path) => Database(RealFileSystem.Instance, path);

    public static string[] Database(IFileSystem files, string path)
    {
        List<string> lines = [];
        using BoltDatabase database = BoltDatabase.Open(files, path, new BoltOptions { ReadOnly = true, InitialMapBytes = 0 });
        using BoltReadTransaction transaction = database.BeginRead();
        BoltCursor buckets = transaction.Cursor();
        for (bool more = buckets.First(); more; more = buckets.Next())
        {
            string bucket = System.Text.Encoding.ASCII.GetString(buckets.Key);
            lines.Add(bucket);
            BoltCursor records = transaction.Bucket(buckets.Key).Cursor();
            for (bool found = records.First(); found; found = records.Next())
                lines.Add($"{bucket} {Convert.ToHexString(records.Key)} {Convert.ToHexString(records.Value)}");
        }
        return [.. lines];
    }

    private static IEnumerable<string> Log(IFileSystem files, MemberFolders folders)
    {
        IReadOnlyList<WalSnapshot> positions = WalReader.ValidSnapshots(files, folders.Wal);
        foreach (WalSnapshot position in positions)
            yield return $"snapshot {position.Index} {position.Term} {Voters(position.ConfState)}";
        WalContents log = WalReader.Read(files, folders.Wal, default);
        yield return $"{MemberMetadata.Read(log.Metadata.Span)} {log.HardState}";
        foreach (Entry entry in log.Entries)
            yield return $"{entry.Index} {entry.Term} {entry.Type} {Convert.ToHexString(entry.Data.Span)}";
        if (new SnapshotDirectory(files, folders.Snap).LoadNewest(positions).Snapshot is { } snapshot)
            yield return $".snap {snapshot.Metadata.Index} {snapshot.Metadata.Term} {Voters(snapshot.Metadata.ConfState)} {System.Text.Encoding.UTF8.GetString(snapshot.Data.Span)}";
    }

    private static string Voters(ConfState? state) => state is null ? "-" : string.Join(',', state.Voters);
}
