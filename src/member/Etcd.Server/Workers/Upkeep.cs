using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Server.Applying;
using Etcd.Server.Autopilot;
using Etcd.Server.Capabilities;
using Etcd.Server.Corruption;
using Etcd.Server.Leading;
using Etcd.Server.Leases;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Server.Repairing;
using Etcd.Server.Storage;
using Etcd.Server.Tokens;
using Etcd.Server.V2;
using Etcd.Server.Versions;
using Etcd.Store;
using Etcd.Store.Sharing;

namespace Etcd.Server.Workers;

/// <summary>Schedules the periodic jobs of every member, and owns the background loops that those jobs wake.</summary>
/// <remarks>All jobs are scheduled before <see cref="Start"/>.</remarks>
internal sealed class Upkeep
{
    private static readonly TimeSpan s_sweepInterval = TimeSpan.FromMilliseconds(500);

    private readonly MemberOptions _options;
    private readonly CancellationToken _stopping;
    private readonly Timers _timers;
    private readonly CompactionWorker _compaction;
    private readonly WatcherWorker _watchers;
    private readonly Defragmenter _defragmenter;
    private readonly FilePurger _purger;

    /// <summary>Schedules the maintenance of the database and the data directory.</summary>
    public Upkeep(
        StoreRooms rooms, DamageReports damage, FilePurger purger, DiskReserve reserve, NoSpaceAlarm noSpace, ApplyInbox apply,
        MemberOptions options, IMemberObserver observer, MemberEnd end, Jobs jobs, TimeProvider clock, Logger log,
        CancellationToken stopping)
    {
        (_options, _stopping) = (options, stopping);
        var meter = new WorkMeter(observer, clock);
        _timers = new Timers(jobs, options.HeartbeatInterval, clock);
        _defragmenter = new Defragmenter(
            rooms.Backend, damage, reserve, options, observer, end, clock, log.For("server/defragmentation"), stopping);
        _compaction = new CompactionWorker(
            rooms, damage, apply, options, observer, meter, end, clock, log.For("server/compaction"), stopping);
        _watchers = new WatcherWorker(rooms.Mvcc, options, end, log.For("server/watches"), stopping);
        _purger = purger;
        _timers.Every(s_sweepInterval, "NOSPACE alarm", noSpace.Look);
        _timers.Every(s_sweepInterval, "quota warning", new SpaceWatch(rooms.Backend, rooms.Mvcc, log.For("server/space")).Look);
        _timers.Every(s_sweepInterval, "disk reserve", reserve.Look);
        _timers.Every(s_sweepInterval, "database shrinking", _defragmenter.Look);
        _timers.Frequently("slow watchers", _watchers.Look);
        _timers.Frequently("compaction", _compaction.Look);
        _timers.Every(FilePurger.Interval, "file purge", _purger.Look);
        _timers.Every(s_sweepInterval, "room for kept segments", _purger.LookAtRoom);
    }

    public Defragmenter Defragmenter => _defragmenter;

    /// <summary>The timers on which features schedule their own jobs.</summary>
    public Timers Timers => _timers;

    public void ScheduleCluster(StallWatch stalls, QuorumWatch quorum, ClusterCapabilities capabilities)
    {
        _timers.Every(s_sweepInterval, "disk stalls", stalls.Look);
        _timers.Every(_options.ElectionTimeout, "quorum", quorum.Look);
        _timers.Every(ClusterCapabilities.RefreshInterval, "capabilities", () => capabilities.RefreshAsync(_stopping));
    }

    public void ScheduleCounting(MemoryAccountant memory, MemberRoom room, UserHoldings holdings) =>
        _timers.Every(TimeSpan.FromSeconds(1), "memory and shares", () =>
        {
            memory.Tick();
            holdings.Settle();
            room.Look();
        });

    public void ScheduleTimeouts(Proposer proposer, ReadBarrier barrier, TokenProvider tokens)
    {
        _timers.Every(s_sweepInterval, "write timeouts", proposer.Sweep);
        _timers.Every(s_sweepInterval, "read timeouts", () => barrier.RefuseOlderThan(_options.RequestTimeout, EtcdError.Timeout));
        _timers.Every(s_sweepInterval, "token expiry", tokens.Sweep);
    }

    public void ScheduleLeaderJobs(
        RaftView view, V2Calls v2, VersionMonitor versions, LeaseWorker leases, CorruptionMonitor corruption, AutoCompactor compactor,
        AutopilotJob? autopilot)
    {
        var jobs = new LeaderJobs(view, _timers, _options.Executor, _stopping);
        jobs.Every(V2Calls.SyncInterval, "v2 key expiry", v2.SyncAsync);
        jobs.Every(VersionMonitor.Interval, "cluster version", versions.DecideAsync, alsoAtTakeover: true);
        _timers.Every(VersionMonitor.Interval, "downgrade", versions.NoteDowngrade);
        jobs.Every(LeaseWorker.Interval, "lease scan", term =>
        {
            leases.Scan(term);
            return Task.CompletedTask;
        });
        if (_options.CorruptCheckInterval > TimeSpan.Zero)
            jobs.Every(_options.CorruptCheckInterval, "corruption check", corruption.CheckAllAsync);
        if (_options.CompactHashCheckInterval > TimeSpan.Zero)
            jobs.Every(_options.CompactHashCheckInterval, "compaction hash check", corruption.CheckCompactionsAsync);
        if (compactor.Interval is { } interval)
            jobs.Every(interval, "auto compaction", compactor.StepAsync);
        if (autopilot is not null)
            jobs.Every(autopilot.Interval, "autopilot", autopilot.StepAsync);
    }

    public void Start(Lifetime lifetime)
    {
        lifetime.Own(_watchers).Start();
        lifetime.Own(_purger).Start();
        lifetime.Own(_defragmenter).Start();
        lifetime.Own(_compaction).Start();
        _timers.Start(lifetime);
    }

    /// <inheritdoc cref="IMember.DefragmentAsync"/>
    public Task DefragmentAsync(CancellationToken cancellationToken) => _defragmenter.RunAsync(cancellationToken);
}
