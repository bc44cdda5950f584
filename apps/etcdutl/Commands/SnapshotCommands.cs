using Etcd.Archive.Recovery;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.V2;

namespace Etcdutl.Commands;

/// <summary><c>snapshot restore</c> and <c>snapshot status</c>.</summary>
internal static class SnapshotCommands
{
    private const string DefaultName = "default", DefaultPeerUrl = "http://localhost:2380";

    public static Command Create() => new Command
    {
        Use = "snapshot <subcommand>",
        Short = "Manages etcd node snapshots",
    }.Add(Restore(), Status(), Save());

    private static Command Restore() => new Command
    {
        Use = "restore <filename> --data-dir {output dir} [options]",
        Short = "Restores an etcd member snapshot to an etcd directory",
        Long = """
            Use this command only in scripts that were written for Go's etcdutl. Otherwise use `etcdutl restore`, which also reads
            snapshot files. This one reads no settings and ignores the archive, so it does not fence the old cluster.
            """,
        AlwaysShowsLong = true,
        Run = RestoreAsync,
        CleansUp = true,
    }.With(
        Flag.Text("data-dir", "", "Path to the output data directory"),
        Flag.Text("wal-dir", "", "Path to the WAL directory (use --data-dir if none given)"),
        Flag.Text("initial-cluster", $"{DefaultName}={DefaultPeerUrl}", "Initial cluster configuration for restore bootstrap"),
        Flag.Text("initial-cluster-token", "etcd-cluster", "Initial cluster token for the etcd cluster during restore bootstrap"),
        Flag.Text("initial-advertise-peer-urls", DefaultPeerUrl, "List of this member's peer URLs to advertise to the rest of the cluster"),
        Flag.Text("name", DefaultName, "Human-readable name for this member"),
        Flag.Bool("skip-hash-check", value: false, "Ignore snapshot integrity hash value (required if copied from data directory)"),
        RestoreFlags.IgnoreLogFlag(),
        Flag.Unsigned("initial-memory-map-size", (ulong)new BoltOptions().InitialMapBytes, "Initial memory map size of the database in bytes. It uses the default value if not defined or defined to 0"),
        Flag.Unsigned("bump-revision", 0, "How much to increase the latest revision after restore"),
        Flag.Bool("mark-compacted", value: false, "Mark the latest revision after restore as the point of scheduled compaction (required if --bump-revision > 0, disallowed otherwise)"));

    private static Command Status() => new Command
    {
        Use = "status <filename>",
        Short = "Gets backend snapshot status of a given file",
        Run = StatusAsync,
    }.With(
        Flag.Bool(RestoreFlags.SkipHashCheck, value: false, "Accept a file whose checksum is missing or wrong, such as a copied database"));

    private static Command Save() => new()
    {
        Use = "save <filename>",
        Short = "Stores an etcd node backend snapshot to a given file",
        IsHidden = true,
        Run = static _ => throw CommandRun.BadArguments("In order to download snapshot use: `etcdctl snapshot save ...`"),
    };

    private static async Task RestoreAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        if (invocation.Arguments.Count != 1)
            throw CommandRun.BadArguments("snapshot restore requires exactly one argument");
        ulong bump = flags.Unsigned("bump-revision");
        // Compat: etcd's text has the wrong name of the flag as well.
        if (bump > 0 != flags.IsOn("mark-compacted"))
            throw CommandRun.BadArguments("--mark-compacted required if --revision-bump > 0");
        var request = new RestoreRequest
        {
            SnapshotPath = invocation.Arguments[0],
            StandardInput = invocation.Terminal.In,
            DataDirectory = flags.Text("data-dir") is { Length: > 0 } directory ? directory : flags.Text("name") + ".etcd",
            WalDirectory = flags.Text("wal-dir"),
            Name = flags.Text("name"),
            PeerUrls = flags.Text("initial-advertise-peer-urls").Split(','),
            InitialCluster = flags.Text("initial-cluster"),
            InitialClusterToken = flags.Text("initial-cluster-token"),
            SkipsHashCheck = flags.IsOn("skip-hash-check"),
            InitialMapBytes = (long)Math.Min(flags.Unsigned("initial-memory-map-size"), long.MaxValue),
            RevisionBump = bump,
            Keys = invocation.Keys,
            ApplyLog = flags.IsOn(RestoreFlags.IgnoreLog) ? null : copy => ApplyLog(invocation, copy),
        };
        await new SnapshotRestore(Invocation.Files, request, TimeProvider.System, invocation.Log).RunAsync(invocation.Interrupted);
    }

    private static V2Store? ApplyLog(Invocation invocation, string copy)
    {
        using ReplayedState? state =
            LogBeside.Replay(
                Invocation.Files, invocation.Arguments[0], own: null, copy, invocation.Keys, TimeProvider.System, invocation.Interrupted);
        return state?.V2;
    }

    private static async Task StatusAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count != 1)
            throw CommandRun.BadArguments("snapshot status requires exactly one argument");
        Report.CheckFormat(invocation.Flags.Text("write-out"));
        string path = invocation.Arguments[0];
        if (path != SnapshotFile.Standard && !Path.Exists(path))
            throw new OfflineException($"stat {path}: no such file or directory");
        using BoltDatabase database = invocation.Databases.Read(path, invocation.Terminal.In, out SnapshotChecksum? checksum);
        // The hash takes longer than all else together, so it begins first.
        using var end = new CancellationTokenSource();
        Task<SnapshotChecksum> hashing = checksum is null ? Task.Run(() => ReadChecksum(path, end.Token)) : Task.FromResult(checksum);
        try
        {
            invocation.Print(Describe(Examine(invocation, path, database, hashing)));
        }
        finally
        {
            await end.CancelAsync();
            await ((Task)hashing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static DatabaseSummary Examine(Invocation invocation, string path, BoltDatabase database, Task<SnapshotChecksum> hashing)
    {
        if (database.Check() is { Count: > 0 } faults)
        {
            throw new OfflineException(
                $"snapshot file integrity check failed. {faults.Count} errors found.\n{string.Join('\n', faults)}", "the file is damaged: use another snapshot");
        }
        using BoltReadTransaction transaction = database.BeginRead();
        try
        {
            DatabaseFormat format = DatabaseFormat.Read(transaction, invocation.Keys, path);
            _ = StoredContent.Read(transaction, format); // A restore reads the members, users and alarms.
            return DatabaseSummary.Read(transaction, format);
        }
        finally
        {
            // A wrong checksum explains any other error, and so takes its place.
            CheckAsRestoreDoes(invocation, path, hashing.GetAwaiter().GetResult());
        }
    }

    private static Report Describe(DatabaseSummary summary) => new(
        new ReportColumn("hash", "Hash", "hash", $"{summary.Hash:x}", summary.Hash),
        new ReportColumn("revision", "Revision", "revision", $"{summary.Revision}", summary.Revision),
        new ReportColumn("total keys", "Keys", "totalKey", $"{summary.KeyCount}", summary.KeyCount),
        new ReportColumn("total size", "Size", "totalSize", ByteCount.Format((ulong)summary.SizeBytes), summary.SizeBytes),
        new ReportColumn("version", "Version", "version", summary.StorageVersion ?? "", summary.StorageVersion ?? ""));

    /// <summary>Checks the file's hash, because people use the status to find out whether a backup is good. Go's etcdutl does not check it
    /// here.</summary>
    private static void CheckAsRestoreDoes(Invocation invocation, string path, SnapshotChecksum checksum)
    {
        MemberChecksums.Verify(Invocation.Files, path);
        // Compat: scripts read the revision of a stopped member this way, and its database never ends in a hash.
        if (checksum.IsPresent || path == SnapshotFile.Standard || BareDatabase.FoldersOf(Invocation.Files, path) is null)
            SnapshotCopy.RequireChecksum(checksum, invocation.Flags.IsOn(RestoreFlags.SkipHashCheck));
    }

    private static SnapshotChecksum ReadChecksum(string path, CancellationToken cancellationToken)
    {
        using SnapshotFile snapshot = SnapshotFile.Open(Invocation.Files, path);
        return snapshot.ReadInto(target: null, cancellationToken);
    }
}
