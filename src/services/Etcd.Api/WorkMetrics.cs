using Etcd.Foundation.Metrics;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Wal.Snapshots;

namespace Etcd.Api;

/// <summary>How long occasional work of a member takes, such as snapshots and compactions, and requests of each kind.</summary>
internal sealed class WorkMetrics
{
    private readonly Dictionary<SnapshotWork, Histogram> _snapshots;
    private readonly Dictionary<MemberWork, Histogram> _seconds;
    private readonly Dictionary<MemberWork, Histogram> _milliseconds;
    private readonly Dictionary<MemberWork, Gauge> _running;
    private readonly Dictionary<(RequestKind, bool), Histogram> _requests = [];
    private readonly MetricFamily<Histogram> _apply;
    private readonly Gauge _lastCompaction;

    public WorkMetrics(MetricRegistry registry)
    {
        _snapshots = new()
        {
            [SnapshotWork.Encode] = registry.AddHistogram("etcd_debugging_snap_save_marshalling_duration_seconds", "Part of saving a snapshot file: making its bytes.", Buckets.Disk),
            [SnapshotWork.Sync] = registry.AddHistogram("etcd_snap_fsync_duration_seconds", "Part of saving a snapshot file: syncing it.", Buckets.Disk),
            [SnapshotWork.Save] = registry.AddHistogram("etcd_debugging_snap_save_total_duration_seconds", "Time to save a snapshot file.", Buckets.Disk),
            [SnapshotWork.DatabaseSync] = registry.AddHistogram("etcd_snap_db_fsync_duration_seconds", "Part of receiving a database from the leader: syncing it.", Buckets.Disk),
            [SnapshotWork.DatabaseSave] = registry.AddHistogram("etcd_snap_db_save_total_duration_seconds", "Time to receive a database from the leader.", Buckets.Exponential(0.1, 2, 10)),
        };
        _seconds = new()
        {
            [MemberWork.Defragmentation] = registry.AddHistogram("etcd_disk_backend_defrag_duration_seconds", "Time of one defragmentation.", Buckets.Exponential(0.1, 2, 13)),
        };
        _milliseconds = new()
        {
            [MemberWork.CompactionBatch] = registry.AddHistogram("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds", "Time of one batch of a compaction.", Buckets.Exponential(1, 2, 13)),
            [MemberWork.Compaction] = registry.AddHistogram("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds", "Time of a compaction, pauses included.", Buckets.Exponential(100, 2, 14)),
            [MemberWork.IndexCompaction] = registry.AddHistogram("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds", "Time for which writes waited for the index to be compacted.", Buckets.Exponential(0.5, 2, 14)),
        };
        _running = new()
        {
            [MemberWork.Defragmentation] = registry.AddGauge("etcd_disk_defrag_inflight", "Whether a defragmentation is under way: 1 or 0."),
            [MemberWork.SnapshotInstallation] = registry.AddGauge("etcd_server_snapshot_apply_in_progress_total", "Whether a snapshot of the leader is being put in place: 1 or 0."),
        };
        _apply = registry.AddHistogramFamily("etcd_server_apply_duration_seconds", "Time to apply one request.", Buckets.Exponential(0.0001, 2, 20), "version", "op", "success");
        _lastCompaction = registry.AddGauge("etcd_debugging_mvcc_db_compaction_last", "When the last compaction ended, in seconds since 1970.");
    }

    public void Saved(SnapshotWork part, TimeSpan elapsed) => _snapshots[part].Observe(elapsed);

    public void Began(MemberWork work)
    {
        if (_running.TryGetValue(work, out Gauge? running))
            running.Set(1);
    }

    public void Ended(MemberWork work, TimeSpan elapsed)
    {
        if (_running.TryGetValue(work, out Gauge? running))
            running.Set(0);
        if (_seconds.TryGetValue(work, out Histogram? seconds))
            seconds.Observe(elapsed);
        if (_milliseconds.TryGetValue(work, out Histogram? milliseconds))
            milliseconds.Observe(elapsed.TotalMilliseconds);
        if (work == MemberWork.Compaction)
            _lastCompaction.Set(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());
    }

    /// <summary>Apply thread only.</summary>
    public void Applied(RequestKind kind, bool succeeded, int requests, TimeSpan elapsed)
    {
        if (!_requests.TryGetValue((kind, succeeded), out Histogram? histogram))
            _requests[(kind, succeeded)] = histogram = _apply.With("v3", kind.ToString(), succeeded ? "true" : "false");
        histogram.Observe(elapsed.TotalSeconds / requests, requests);
    }
}
