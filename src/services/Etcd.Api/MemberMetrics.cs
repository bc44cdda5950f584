using System.Globalization;
using Etcd.Foundation;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.Wal.Snapshots;

namespace Etcd.Api;

/// <summary>The <c>etcd_server_*</c>, <c>etcd_disk_*</c> and <c>etcd_mvcc_*</c> families that dashboards and alert rules read
/// (docs/formats/api.md#metrics): some are reported by the member's threads, others are read from the member at each scrape.</summary>
public sealed class MemberMetrics : IMemberObserver
{
    private readonly Histogram _walSync, _walWrite, _commit, _rebalance, _spill, _write, _snapshot, _leaseTtl;
    private readonly Gauge _walBytes;
    private readonly Counter _leaderChanges, _slowApply;
    private readonly Dictionary<MemberEvent, Counter> _events;
    private readonly MetricFamily<Counter> _notPromoted;
    private readonly WorkMetrics _work;
    private readonly RequestDurations _requests;
    private static readonly TimeSpan s_slowApply = TimeSpan.FromMilliseconds(100);

    public MemberMetrics(MetricRegistry registry)
    {
        _walSync = registry.AddHistogram("etcd_disk_wal_fsync_duration_seconds", "Time of one fdatasync of the write-ahead log.", Buckets.Disk);
        _walWrite = registry.AddHistogram("etcd_disk_wal_write_duration_seconds", "Time of one write to the write-ahead log.", Buckets.Disk);
        // Compat: etcd calls it a gauge, in spite of its name.
        _walBytes = registry.AddGauge("etcd_disk_wal_write_bytes_total", "Bytes written to the write-ahead log.");
        _commit = registry.AddHistogram("etcd_disk_backend_commit_duration_seconds", "Time of one commit of the database.", Buckets.Disk);
        _rebalance = registry.AddHistogram("etcd_debugging_disk_backend_commit_rebalance_duration_seconds", "Part of a commit: merging small pages.", Buckets.Disk);
        _spill = registry.AddHistogram("etcd_debugging_disk_backend_commit_spill_duration_seconds", "Part of a commit: splitting nodes into pages.", Buckets.Disk);
        _write = registry.AddHistogram("etcd_debugging_disk_backend_commit_write_duration_seconds", "Part of a commit: writing and syncing.", Buckets.Disk);
        _leaderChanges = registry.AddCounter("etcd_server_leader_changes_seen_total", "Leader changes this member has seen.");
        _slowApply = registry.AddCounter("etcd_server_slow_apply_total", "Batches of entries that took longer than 100 ms to apply.");
        _snapshot = registry.AddHistogram("etcd_disk_backend_snapshot_duration_seconds", "Time for which a copy of the database was read.", Buckets.Exponential(0.01, 2, 17));
        _leaseTtl = registry.AddHistogram("etcd_debugging_lease_ttl_total", "Times to live of granted leases, in seconds.", Buckets.Exponential(1, 2, 24));
        _notPromoted = registry.AddCounterFamily("etcd_server_learner_promote_failures", "Learners that did not get their vote, by reason.", "Reason");
        _events = new()
        {
            [MemberEvent.LateHeartbeat] = registry.AddCounter("etcd_server_heartbeat_send_failures_total", "Heartbeats that this leader sent late."),
            [MemberEvent.SlowReadIndex] = registry.AddCounter("etcd_server_slow_read_indexes_total", "Requests for a read index that had to be repeated."),
            [MemberEvent.FailedReadIndex] = registry.AddCounter("etcd_server_read_indexes_failed_total", "Reads that got no read index."),
            [MemberEvent.LearnerPromoted] = registry.AddCounter("etcd_server_learner_promote_successes", "Learners that got their vote through this member."),
            [MemberEvent.PromotedAutomatically] =
                registry.AddCounter("etcd_server_auto_promotions_total", "Learners that this member promoted by itself."),
            [MemberEvent.RemovedAutomatically] =
                registry.AddCounter("etcd_server_auto_removals_total", "Dead members that this member removed by itself."),
        };
        _work = new WorkMetrics(registry);
        _requests = new RequestDurations(registry);
    }

    /// <summary>Adds what is read from a running member.</summary>
    public static void Sample(MetricRegistry registry, IMember member)
    {
        SampleServer(registry, member);
        SampleStore(registry, member);
        SampleCounts(registry, member);
        Health.ConditionMetrics.Sample(registry, member);
        string id = member.MemberId.ToString("x", CultureInfo.InvariantCulture);
        registry.AddGaugeFamily("etcd_server_id", "Set to 1 for this member's id.", "server_id").With(id).Set(1);
        SampleVersions(registry, member);
    }

    public void WalSynced(TimeSpan elapsed) => _walSync.Observe(elapsed);

    public void WalWritten(int bytes, TimeSpan elapsed)
    {
        _walBytes.Add(bytes);
        _walWrite.Observe(elapsed);
    }

    public void RequestsApplied(RequestKind kind, bool succeeded, int requests, TimeSpan elapsed) => _work.Applied(kind, succeeded, requests, elapsed);

    public void RequestEnded(RequestKind kind, bool succeeded, TimeSpan elapsed) => _requests.Ended(kind, succeeded, elapsed);

    public void Began(MemberWork work) => _work.Began(work);

    public void Ended(MemberWork work, TimeSpan elapsed) => _work.Ended(work, elapsed);

    public void Happened(MemberEvent what, int times) => _events[what].Add(times);

    public void SnapshotSaved(SnapshotWork part, TimeSpan elapsed) => _work.Saved(part, elapsed);

    public void SnapshotRead(TimeSpan elapsed) => _snapshot.Observe(elapsed);

    public void LeaseGranted(long ttlSeconds) => _leaseTtl.Observe(ttlSeconds);

    public void LearnerNotPromoted(string reason) => _notPromoted.With(reason).Increment();

    public void LeaderChanged(ulong leaderId)
    {
        if (leaderId != 0)
            _leaderChanges.Increment();
    }

    public void Applied(int entries, TimeSpan elapsed)
    {
        if (elapsed > s_slowApply)
            _slowApply.Increment();
    }

    public void Committed(in CommitReport report)
    {
        _commit.Observe(report.Total);
        _rebalance.Observe(report.Rebalance);
        _spill.Observe(report.Spill);
        _write.Observe(report.Write);
    }

    public void OutOfSpace(IOException reason)
    {
        // Sampled: etcd_disk_backend_out_of_space.
    }

    public void Failed(Exception reason)
    {
        // The member stops and says why in its log.
    }

    private static void SampleServer(MetricRegistry registry, IMember member)
    {
        registry.AddSampledGauge("etcd_server_has_leader", "Whether this member knows a leader: 1 or 0.", () => member.LeaderId == 0 ? 0 : 1);
        registry.AddSampledGauge("etcd_server_is_leader", "Whether this member leads: 1 or 0.", () => member.LeaderId == member.MemberId ? 1 : 0);
        registry.AddSampledGauge("etcd_server_is_learner", "Whether this member is a learner: 1 or 0.", () => member.Cluster.Current.Find(member.MemberId)?.IsLearner == true ? 1 : 0);
        registry.AddSampledGauge(
            "etcd_server_is_standby", "Whether this member is a learner that --standby-learners names: 1 or 0.",
            () => member.IsStandby(member.MemberId) ? 1 : 0);
        registry.AddSampledGauge(
            "etcd_server_is_in_container", "Whether this member runs in a container without systemd, for doctor's advice: 1 or 0.",
            static () => Deployment.Current is Containers ? 1 : 0);
        registry.AddSampledGauge("etcd_server_proposals_committed_total", "Index of the last committed entry.", () => member.CommittedIndex);
        registry.AddSampledGauge("etcd_server_proposals_applied_total", "Index of the last applied entry.", () => member.AppliedIndex);
        registry.AddSampledGauge("etcd_server_proposals_pending", "Requests of this member's clients that wait for their answer.", () => member.PendingProposals);
        registry.AddSampledCounter("etcd_server_proposals_failed_total", "Requests that ended without an answer from the log.", () => member.FailedProposals);
        registry.AddSampledGauge("etcd_server_quota_backend_bytes", "Quota of the database in bytes.", () => member.Backend.QuotaBytes);
    }

    private static void SampleVersions(MetricRegistry registry, IMember member)
    {
        registry.AddGaugeFamily("etcd_server_version", "Set to 1 for this server's version.", "server_version").With(MemberOptions.ServerVersion).Set(1);
        registry.AddGaugeFamily("etcd_server_go_version", "Set to 1 for the runtime that stands in for Go.", "server_go_version").With("dotnet" + Environment.Version).Set(1);
        registry.AddSampledInfo(
            "etcd_server_release_info", "The release that `etcd --version` prints; empty in a build for development.", ["release"],
            static () => [[BuildInfo.Release ?? ""]]);
        registry.AddSampledInfo(
            "etcd_cluster_version", "Set to 1 for the version that the cluster has agreed on.", ["cluster_version"],
            () => member.Cluster.Current.Version is { } version ? [[$"{version.Major}.{version.Minor}"]] : []);
    }

    private static void SampleStore(MetricRegistry registry, IMember member)
    {
        registry.AddSampledGauge("etcd_mvcc_db_total_size_in_bytes", "Size of the database in bytes.", () => member.Backend.SizeBytes);
        registry.AddSampledGauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the database in bytes without its free pages.", () => member.Backend.SizeInUseBytes);
        registry.AddSampledGauge("etcd_mvcc_db_open_read_transactions", "Read transactions open on the database.", () => member.Backend.OpenReaders);
        registry.AddSampledGauge("etcd_debugging_mvcc_current_revision", "Current revision of the store.", () => member.Kv.CurrentRevision);
        registry.AddSampledGauge("etcd_debugging_mvcc_compact_revision", "Last compacted revision; -1 before the first.", () => member.Kv.CompactedRevision);
        registry.AddSampledGauge("etcd_debugging_mvcc_db_total_size_in_bytes", "The same as etcd_mvcc_db_total_size_in_bytes, under its old name.", () => member.Backend.SizeBytes);
        registry.AddSampledGauge("etcd_debugging_mvcc_keys_total", "Keys that exist.", () => member.Kv.KeyCount);
        registry.AddSampledGauge("etcd_debugging_mvcc_watch_stream_total", "Watch calls now open.", () => member.Kv.Watches.StreamCount);
        registry.AddSampledGauge("etcd_debugging_mvcc_watcher_total", "Watches now open.", () => member.Kv.Watches.WatcherCount);
        registry.AddSampledGauge("etcd_debugging_mvcc_slow_watcher_total", "Watches that do not have all events yet.", () => member.Kv.Watches.SlowWatcherCount);
        registry.AddSampledGauge("etcd_debugging_auth_revision", "Revision of the auth store.", () => member.Auth.Current.Revision);
        registry.AddSampledGauge(
            "etcd_disk_backend_out_of_space", "Whether the disk of the database is full, so that writes are refused: 1 or 0.", () => member.IsDiskFull ? 1 : 0);
        registry.AddSampledGauge(
            "etcd_disk_backend_near_quota", "Whether the data takes 80 % of the quota or more: 1 or 0.", () => member.Backend.IsNearQuota ? 1 : 0);
        registry.AddSampledInfo(
            "etcd_debugging_server_alarms", "Set to 1 for each active alarm and the member that it is about.", ["server_id", "alarm_type"],
            () => member.Alarms.Get(AlarmType.None).Select(static alarm => new[] { alarm.MemberID.ToString("x", CultureInfo.InvariantCulture), AlarmNames.Of(alarm.Alarm) }));
    }

    private static void SampleCounts(MetricRegistry registry, IMember member)
    {
        StoreCounts keys = member.Kv.Counts;
        // Compat: dashboards of 3.4 read these under their old names.
        foreach (string prefix in new[] { "etcd_mvcc_", "etcd_debugging_mvcc_" })
        {
            registry.AddSampledCounter(prefix + "put_total", "Puts that this member has applied.", () => keys.Puts);
            registry.AddSampledCounter(prefix + "delete_total", "Deletes that this member has applied.", () => keys.Deletes);
            registry.AddSampledCounter(prefix + "range_total", "Ranges that this member has read.", () => keys.Ranges);
            registry.AddSampledCounter(prefix + "txn_total", "Transactions of several operations that this member has applied.", () => keys.Transactions);
        }
        registry.AddSampledGauge("etcd_debugging_mvcc_total_put_size_in_bytes", "Keys and values of all puts that this member has applied.", () => keys.PutBytes);
        registry.AddSampledCounter("etcd_debugging_mvcc_db_compaction_keys_total", "Records that compactions have deleted.", () => keys.CompactedRecords);
        registry.AddSampledCounter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", () => member.Kv.Watches.TakenEvents);
        registry.AddSampledGauge("etcd_debugging_mvcc_pending_events_total", "Events that wait to be sent.", () => member.Kv.Watches.QueuedEvents);
        registry.AddSampledCounter("etcd_debugging_lease_granted_total", "Leases granted.", () => member.Leases.Counts.Granted);
        registry.AddSampledCounter("etcd_debugging_lease_renewed_total", "Leases renewed by this member as the leader.", () => member.Leases.Counts.Renewed);
        registry.AddSampledCounter("etcd_debugging_lease_revoked_total", "Leases that are gone.", () => member.Leases.Counts.Revoked);
        registry.AddSampledCounter("etcd_debugging_server_lease_expired_total", "Leases that expired while this member was the leader.", () => member.Leases.Counts.Expired);
    }
}
