using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Repairing;
using Etcd.Server.Storage;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary>Opens a member's log and database with its settings and observers.</summary>
internal sealed class StorageOpener(
    IFileSystem files, MemberOptions options, IMemberObserver observer, CommitRelay commits, TimeProvider clock, Logger log)
{
    /// <summary>As in etcd.</summary>
    private static readonly TimeSpan s_slowSync = TimeSpan.FromSeconds(1);

    // Syncs and segments are the log's own affair, long after the start.
    private readonly Logger _walLog = log.For("wal");

    /// <summary>What any database that was opened here finds.</summary>
    public DamageReports Damage { get; } = new();

    public WriteAheadLog CreateLog(MemberMetadata metadata) =>
        WriteAheadLog.Create(files, options.LogDirectory, metadata.Encode(), WalOptions(version: null));

    public WalRecovery OpenLog(SnapshotMetadata start, ClusterVersion? version) =>
        WriteAheadLog.Open(files, options.LogDirectory, new WalSnapshot(start.Index, start.Term), WalOptions(version));

    public BatchingBackend OpenBackend()
    {
        long started = clock.GetTimestamp();
        BackendOptions batching = options.Backend with
        {
            Observer = commits,
            Keys = options.Keys,
            ChecksumPath = options.KeptChecksumPath,
            Damaged = Damage.Add,
            MaxPendingBytes = () => LogLimits.PendingBytes(options),
        };
        BatchingBackend backend = BatchingBackend.Open(files, options.DatabasePath, batching, clock);
        log.Info("opened backend db", ("path", options.DatabasePath), ("took", clock.GetElapsedTime(started)));
        if (options.KeepsChecksums && backend.ConsistentIndex > 0 && !new DatabaseDamage(backend).WereChecksumsFound)
            log.Info("the database was last written without checksums, as by Go's etcd or a restore; it is taken as it is");
        return backend;
    }

    private WalOptions WalOptions(ClusterVersion? version) => new()
    {
        Dialect = ClusterVersion.DialectOf(version),
        NoFsync = options.UnsafeNoFsync,
        SegmentBytes = options.WalSegmentBytes,
        PreparesSegmentsInBackground = options.Executor.HasThreads,
        ZeroesAhead = true,
        Keys = options.Keys,
        Tag = BitConverter.ToUInt64(SecureRandom.GetBytes(sizeof(ulong))) | (1UL << 63), // Never 0, and always of the same length.
        Time = clock,
        Synced = NoteSync,
        MakeRoom = commits.OutOfSpace,
        Written = observer.WalWritten,
        SegmentCreated = path => _walLog.Info("created a new WAL segment", ("path", path)),
    };

    private void NoteSync(TimeSpan elapsed)
    {
        observer.WalSynced(elapsed);
        if (_walLog.IsEnabled(LogLevel.Debug))
            _walLog.Debug("fdatasync of the write-ahead log", ("took", elapsed));
        if (elapsed > s_slowSync)
            _walLog.Warn("slow fdatasync", ("took", elapsed), ("expected-duration", s_slowSync));
    }
}
