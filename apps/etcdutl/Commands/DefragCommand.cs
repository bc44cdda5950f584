using System.Diagnostics;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Restoring.Offline;

namespace Etcdutl.Commands;

/// <summary><c>defrag</c>: returns the space of deleted and compacted keys to the file system.</summary>
internal static class DefragCommand
{
    public static Command Create() => new Command
    {
        Use = "defrag",
        Short = "Defragments the storage of the etcd",
        Run = RunAsync,
        CleansUp = true,
    }.With(Flag.Required("data-dir", "Required. Defragments a data directory not in use by etcd."));

    private static Task RunAsync(Invocation invocation)
    {
        string directory = invocation.Flags.Text("data-dir");
        string path = MemberFolders.Of(directory).Database;
        try
        {
            long started = Stopwatch.GetTimestamp();
            (BoltStatistics before, BoltStatistics after) = new Defragmentation(Invocation.Files, invocation.Databases).Run(
                path, statistics => Begin(invocation.Log, path, statistics), invocation.Interrupted);
            invocation.Log.Info(
                "finished defragmenting directory",
                [("path", path), ("current-db-size-bytes-diff", after.SizeBytes - before.SizeBytes), .. Sizes(after), ("took", Stopwatch.GetElapsedTime(started))]);
        }
        catch (OfflineException refused)
        {
            throw new OfflineException($"Failed to defragment etcd data[{directory}] ({refused.Message})", refused.Fix, refused);
        }
        return Task.CompletedTask;
    }

    private static void Begin(Logger log, string path, BoltStatistics statistics)
    {
        log.Info("defragmenting", [("path", path), .. Sizes(statistics)]);
        PackedCopy.WarnIfShortOfRoom(
            Invocation.Files, path, statistics.InUseBytes, "make room, or start the member and run etcdctl defrag, which needs none", log);
    }

    private static LogField[] Sizes(BoltStatistics statistics) =>
    [
        ("current-db-size-bytes", statistics.SizeBytes),
        ("current-db-size", ByteCount.Format((ulong)statistics.SizeBytes)),
        ("current-db-size-in-use-bytes", statistics.InUseBytes),
        ("current-db-size-in-use", ByteCount.Format((ulong)statistics.InUseBytes)),
    ];
}
