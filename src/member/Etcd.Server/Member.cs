using Etcd.Archive;
using Etcd.Audit.Writing;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Sharing;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Archiving;
using Etcd.Server.Auditing;
using Etcd.Server.Autopilot;
using Etcd.Server.Boot;
using Etcd.Server.Capabilities;
using Etcd.Server.CatchingUp;
using Etcd.Server.Choosing;
using Etcd.Server.Corruption;
using Etcd.Server.Encrypting;
using Etcd.Server.Feed;
using Etcd.Server.Joining;
using Etcd.Server.Leases;
using Etcd.Server.Lifecycle;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Publishing;
using Etcd.Server.Reads;
using Etcd.Server.Repairing;
using Etcd.Server.Snapshots;
using Etcd.Server.Storage;
using Etcd.Server.Tokens;
using Etcd.Server.V2;
using Etcd.Server.Versions;
using Etcd.Server.Workers;
using Etcd.Store;
using Etcd.Store.Alarms;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.Sharing;
using Etcd.Store.V2;
using LeaseStatus = Etcd.Store.Lease.LeaseStatus;

namespace Etcd.Server;

/// <summary>One running etcd member. It creates and connects its parts, starts and stops them, and exposes them to the API.</summary>
/// <remarks>Three loops carry a write: <see cref="MemberLoop"/>, <see cref="LogWriter"/> and <see cref="ApplyLoop"/>. Each loop takes work
/// from its own inbox and passes work to the inboxes of the others; see docs/architecture.md, "The life of a write".</remarks>
public sealed class Member : IMember, IAsyncDisposable
{
    private const long MaxTokenBytes = 32 << 20;

    private readonly CancellationTokenSource _stopping = new();
    private readonly BootedMember _booted;
    private readonly StoreRooms _rooms;
    private readonly MemberOptions _options;
    private readonly IPeerNetwork _network;
    private readonly ClusterCapabilities _capabilities;
    private readonly PeerFront _front;
    private readonly MemberEnd _end;
    private readonly Jobs _jobs;
    private readonly Logger _log;

    private readonly IOwnerLoop _raftThread, _logThread, _applyThread;
    private readonly MemberLoop _memberLoop;
    private readonly LogWriter _logWriter;
    private readonly EntryReader _reader;
    private readonly ApplyLoop _applyLoop;
    private readonly AppliedPosition _applied = new();
    private readonly EntryEffects _effects;
    private readonly SnapshotKeeper _snapshots;

    private readonly LoopInbox _inbox;
    private readonly RaftView _view;
    private readonly RequestIdGenerator _ids;
    private readonly ProposalTable _clients;
    private readonly Proposer _proposer;
    private readonly ReadBarrier _barrier;

    private readonly ChoiceParts _choice;
    private readonly MembershipCalls _membership;
    private readonly DowngradeCalls _downgrades;
    private readonly LeaseCalls _leaseCalls;
    private readonly FencedCalls _fencedCalls;
    private readonly DataMemory _memory;
    private readonly MemberRoom _room;
    private readonly Logins _logins;
    private readonly Logouts _logouts;
    private readonly NoSpaceAlarm _noSpace;
    private readonly DiskReserve _reserve;

    private readonly FirstElection _firstElection;
    private readonly Upkeep _upkeep;
    private readonly Retirement _retirement;
    private readonly PeerRoster _roster;
    private readonly PeerHashes _hashes;
    private readonly InitialCorruptionCheck _corruptionCheck;
    private readonly ClusterEntry _entry;
    private readonly FenceGate _fence;
    private readonly Archiver? _archiver;
    private readonly KeyRotation? _rotation;
    private readonly DamageWatch _damage;
    private readonly MemberParts _parts;
    private readonly Lifetime _lifetime;
    private volatile bool _hasResigned;

    private Member(BootedMember booted, IFileSystem files, DiskReserve reserve, MemberOptions options, PeerLinks peers, TokenProvider tokens, MemoryAccountant memory, IMemberObserver observer, TimeProvider clock, Logger log)
    {
        (_booted, _rooms, _reserve, _options, _network) = (booted, booted.Rooms, reserve, options, peers.Network);
        Cluster cluster = _rooms.Cluster;
        CancellationToken stopping = _stopping.Token;
        _log = log.For("server");
        _end = new MemberEnd(_log);
        _jobs = options.Jobs ?? new Jobs(clock, _log);
        _lifetime = new Lifetime();
        _lifetime.OnStop(_end.Complete);
        _lifetime.Own(booted.Log);
        _lifetime.Own(_rooms.Backend);
        _lifetime.Own(_rooms.Mvcc);
        _lifetime.Own(reserve);
        (Kv, Leases, Auth, V2) = (new(_rooms.Mvcc), new(_rooms.Leases), new(_rooms.Auth), new(_rooms.V2));
        (Cluster, Alarms, Backend) = (new(cluster), new(_rooms.Alarms), new(_rooms.Backend));
        var meter = new WorkMeter(observer, clock);

        // The threads and inboxes of the three loops that carry a write.
        _raftThread = options.Executor.NewLoop("etcd-raft", _end.Fail);
        _logThread = options.Executor.NewLoop("etcd-wal", _end.Fail);
        _applyThread = options.Executor.NewLoop("etcd-apply", _end.Fail);
        var limits = new LogLimits(options, cluster);
        _inbox = new LoopInbox(() => _raftThread.WakeOrCarry(isBrief: true), () => limits.ReceivedBytes);
        Feed = new AppliedFeed(_applied, _raftThread.Wake, options.Executor);
        var logInbox = new LogInbox(_logThread);
        var applyInbox = new ApplyInbox(_applyThread);

        // The parts that track waiting client requests, and the view of raft that other threads may read.
        _view = new RaftView(clock);
        _ids = new RequestIdGenerator(MemberId, clock.GetUtcNow());
        var connections = new Connections(MemberId, cluster, _network);
        var questions = new PeerQuestions(peers.Calls, clock, log.For("server/peers"));
        var capabilities = new ClusterCapabilities(MemberId, Feature.Own, cluster, connections, questions, clock, log.For("server/versions"));
        _capabilities = capabilities;
        _clients = new ProposalTable(new TimeoutReasons(MemberId, _view, connections, options, clock).Of, observer, clock);
        _proposer = new Proposer(_inbox, _clients, _ids, _view, _applied, capabilities.DissentOn, options, clock);
        _barrier = new ReadBarrier(_ids.Next, _inbox, options.Executor, clock);
        var exclusions = new ExclusionMarks(files, options, _log);
        exclusions.ForgetRemoval(); // Only a forced start, or a new member in an old data directory, gets here with a removal mark.
        _fence = new FenceGate(ClusterId, Auth, _proposer, exclusions, clock, log.For("server/archive"));
        var leaseClock = new LeaseClock(options.LeaseClock ?? clock);

        // The parts that communicate with the other members.
        AppendTraffic = new AppendTraffic(clock);
        _roster = new PeerRoster(MemberId, ClusterId, _network, log.For("server/membership"));
        _retirement = new Retirement(MemberId, _proposer, _barrier, exclusions, options, _end, clock, log.For("server/membership"));
        var heartbeats = new HeartbeatPace(options.HeartbeatInterval, clock, log.For("server/raft"));
        var snapshotSender = new SnapshotSender(_rooms, _network, applyInbox, _applied, _inbox, _view, capabilities, questions, _ids.Next,
            options, clock, log.For("server/snapshots"));
        SnapshotReceiver receiver = _lifetime.Own(new SnapshotReceiver(booted.Snapshots, files, options, clock, log.For("server/peers")));
        var peerSender = new PeerSender(cluster, _network, snapshotSender, AppendTraffic, heartbeats, observer);
        var guard = new EmptyLogGuard(
            booted, _applied, _view, _network, questions, _inbox, new DamageMarks(files, options), options, _end, _jobs, clock,
            log.For("server/peers"), stopping);
        _front = new PeerFront(MemberId, ClusterId, options, cluster, _view, _inbox, guard, limits, AppendTraffic, snapshotSender,
            receiver, _retirement, log.For("server/peers"));
        var versionProposals = new VersionProposals(_proposer, _ids);
        var versions = new VersionMonitor(MemberId, options, cluster, questions, versionProposals, clock, log.For("server/versions"));
        var publisher = new Publisher(
            MemberId, ClusterId, options, versionProposals, new ClusterDialect(MemberId, cluster, questions, clock), cluster, _applied,
            clock, log.For("server/publisher"));
        _hashes = new PeerHashes(
            MemberId, ClusterId, cluster, () => _rooms.Backend.SizeBytes, questions, options, clock, log.For("server/corruption"));
        var corruption = new CorruptionMonitor(
            MemberId, _rooms.Mvcc, _hashes, _barrier, _proposer, options.Executor, log.For("server/corruption"));
        var comparison = new PeerComparison(_rooms, _hashes, ReadBarrierAsync, options, clock);
        _corruptionCheck = new InitialCorruptionCheck(
            booted, _hashes, comparison, ReadBarrierAsync, corruption.RaiseUndecidedAsync, new DamageMarks(files, options), options, _end,
            clock, log.For("server/corruption"));
        _entry = new ClusterEntry(
            booted, _applied, _view, guard, publisher, _corruptionCheck, options, logInbox, _fence, tokens, _jobs, clock,
            log.For("server/membership"));
        _choice = new ChoiceParts(
            MemberId, _rooms, _view, _inbox, connections, questions, () => MayLead, RaftStatusAsync, leaseClock, options, clock, log,
            stopping);

        // The write path: raft, the write-ahead log and the state machine.
        var raftLog = new RaftLogger(MemberId, log.For("raft"));
        var costs = new CatchUpCosts(() => _rooms.Backend.SizeInUseBytes, options);
        var hold = new SegmentHold(booted.Log.Index, costs, options.CatchesUpFromDisk);
        _reader = new EntryReader(booted.Log.Index, _inbox, options.Executor, _end.Fail, log.For("server/catch-up"));
        var catchUp = new CatchUp(booted.Log.Index, _reader, booted.Storage, costs, limits, clock, log.For("server/catch-up"));
        RaftNode raft = RaftSetup.NewNode(booted, options, catchUp, limits, raftLog, clock);
        _view.SetVoters(MemberId, raft.Status().Config);
        _view.LeaderChanged += new LeaderChanges(MemberId, _view, _rooms.Leases, heartbeats, observer, raftLog).Follow;
        if (!options.WaitsForNextLeader)
            _view.LeaderReplaced += () => _barrier.FailUnanswered(EtcdError.LeaderChanged);
        var termCheck = new UrgentCapability(Feature.ProposalTerm, capabilities, options.Executor, _jobs, _raftThread.Wake, stopping);
        _memberLoop = new MemberLoop(raft, booted.Storage, _inbox, logInbox, applyInbox, peerSender, _view, _barrier, _clients,
            termCheck.IsSupportedBy, Feed, catchUp, hold, limits, _choice.Vitals, options, observer, log.For("server/raft"));
        _logWriter = new LogWriter(booted.Log, booted.Snapshots, logInbox, _inbox, _choice.Stalls, _end.Fail, log.For("wal"));
        _snapshots = new SnapshotKeeper(_rooms, booted.Storage, booted.Snapshots, logInbox, _inbox, limits, options, _end, log.For("server/snapshots"));
        var quota = new Quota(_rooms.Backend);
        (Quota, Holdings) = (quota, new UserHoldings(_rooms.Mvcc, _rooms.Auth));
        var machine = new StateMachine(
            _rooms.Mvcc, _rooms.Leases, _rooms.Auth, cluster, _rooms.V2, _rooms.Alarms,
            new StateMachineOptions { LocalMemberId = MemberId, Quota = Quota, Holdings = Holdings });
        var installer = new SnapshotInstaller(files, _rooms, machine, booted.Snapshots, receiver, meter, clock, log.For("server/snapshots"));
        _noSpace = new NoSpaceAlarm(MemberId, _rooms, quota, _proposer, _view, stopping, log.For("server/space"));
        var dialect = new DialectSwitch(ClusterId, cluster, booted.Log, log.For("server/versions"));
        var takeover = new LeaderTakeover(_view, _inbox, _rooms.Leases, cluster, leaseClock, options);
        _effects = new EntryEffects(cluster, _roster, _snapshots, _noSpace, dialect, takeover, _retirement, new ChangesInLog(log.For("server/applying")));
        var applyTimes = new ApplyTimes(options, observer, meter, clock, log.For("server/applying"));
        _applyLoop = new ApplyLoop(machine, _rooms, applyInbox, _inbox, _applied, _clients, _barrier, installer, _effects, applyTimes,
            _choice.Stalls, leaseClock, clock, options.Executor);

        // The handlers of membership, downgrade, lease, v2 and login calls.
        _membership = new MembershipCalls(MemberId, cluster, _view, _inbox, _proposer, _barrier, connections, peers.Calls, _choice.Calls,
            _retirement, options, observer, capabilities, clock);
        _downgrades = new DowngradeCalls(cluster, capabilities, versions, _proposer, ReadBarrierAsync);
        var forwarding = new LeaseForwarding(peers.Calls, () => capabilities.Supports(LeaderId, Feature.LeaseBatches) != false, clock);
        _leaseCalls = new LeaseCalls(MemberId, _rooms.Leases, cluster, new KnownLeader(_view, options.Executor), forwarding, _proposer,
            ReadBarrierAsync, () => leaseClock.Now, clock, options.RequestTimeout);
        (Memory, _memory) = (memory, new DataMemory(_rooms, memory));
        _room = new MemberRoom(_rooms, _memory, memory, reserve, options);
        memory.Follow(MemoryUse.Log, () => LogBytes);
        var v2StartIndex = new V2StartIndex(_rooms.V2, cluster, capabilities, questions, clock);
        var wayBack = new WayBack(booted, files, options, capabilities);
        capabilities.Refreshing += wayBack.Follow;
        var v2Calls = new V2Calls(
            _rooms.V2, cluster, v2StartIndex, wayBack, _memory, capabilities, _proposer, _ids, _inbox, _barrier, clock);
        _fencedCalls = new FencedCalls(_fence, _proposer, _rooms.Mvcc, v2Calls, _leaseCalls);
        _logins = _lifetime.Own(
            new Logins(_rooms.Auth, _proposer, tokens, ReadBarrierAsync, capabilities, options.BcryptCost, log.For("auth")));
        Tokens = tokens.CreateDirectory(
            new AppliedLogins(() => _rooms.Auth.Current.Revision, () => _applied.Index, ReadBarrierAsync, options.RequestTimeout)
            {
                Users = () => _rooms.Auth.Current,
            });
        _logouts = new Logouts(MemberId, tokens, Tokens, () => cluster.Current, questions, _proposer);

        // The periodic jobs and the health checks.
        var leaseWorker = new LeaseWorker(
            _rooms.Leases, _rooms.Alarms, _proposer, capabilities, _view, _applied, leaseClock, _jobs, clock, log.For("server/leases"));
        var autoCompactor = new AutoCompactor(
            options.AutoCompactionPeriod,
            options.AutoCompactionRevisions,
            () => _rooms.Mvcc.CurrentRevision,
            _fencedCalls.CompactAsLeaderAsync,
            log.For("server/auto-compaction"));
        _firstElection = new FirstElection(options, connections, _inbox, clock);
        var purger = new FilePurger(files, booted.Log, booted.Start.Index, hold, options, _end, clock, log.For("server/purge"), stopping);
        _rooms.Backend.Discard = purger.Discard;
        _upkeep = new Upkeep(
            _rooms, booted.Damage, purger, reserve, _noSpace, applyInbox, options, observer, _end, _jobs, clock, log, stopping);
        _upkeep.Timers.Every(FilePurger.Interval, "unfinished snapshot", () => receiver.Look(_applied.Index));
        Health.Add("archive-fence", HealthRisk.Clients, _fence.FindProblems);
        Health.Add("disk-room", HealthRisk.Service, reserve.FindProblems);
        Health.Add("snapshot-room", HealthRisk.Service, receiver.FindProblems);
        Health.Add("snapshot-transfer", HealthRisk.Service, snapshotSender.FindProblems);
        _choice.Attach(Health, _upkeep);
        var quorum = new QuorumWatch(MemberId, cluster, _view, connections, options, clock, log.For("server/quorum"));
        _upkeep.ScheduleCluster(_choice.Stalls, quorum, capabilities);
        _upkeep.ScheduleCounting(memory, _room, Holdings);
        _upkeep.ScheduleTimeouts(_proposer, _barrier, tokens);
        AutopilotJob? autopilot = options.Autopilot.IsOn
            ? new AutopilotJob(_rooms, _view, _membership, connections, questions, options, observer, clock, log.For("server/autopilot"))
            : null;
        _upkeep.ScheduleLeaderJobs(_view, v2Calls, versions, leaseWorker, corruption, autoCompactor, autopilot);

        // The features that attach to the member: archive, encryption and repair.
        _parts = new MemberParts(booted, options, files, _end, clock, log, stopping)
        {
            Health = Health,
            Jobs = _jobs,
            Memory = memory,
            DataMemory = _memory,
            Reserve = reserve,
            Upkeep = _upkeep,
            View = _view,
            Raft = _memberLoop,
            Leadership = _choice.Calls,
            Connections = connections,
            Proposer = _proposer,
            Barrier = new SavedBarrier(ReadBarrierAsync, _applied, logInbox, options.RequestTimeout, clock),
            Apply = applyInbox,
            Applied = _applied,
            Feed = Feed,
            Snapshots = _snapshots,
            Peers = questions,
        };
        _archiver = Archiver.Attach(_parts, _fence);
        _rotation = EncryptionFeature.Attach(_parts, _entry, () => Encryption!);
        (_damage, RepairSource repairs) = RepairFeature.Attach(_parts, _rotation is null ? null : _rotation.CouldStartAsync);
        PeerAnswers = new PeerAnswers(ClusterId, _rooms, _view, _applied, _leaseCalls, _membership, Tokens, repairs, ReadBarrierAsync,
            options.Keys, () => _archiver?.OwnClaim, _choice.Fitness, _logouts, clock)
        {
            SealsKeys = options.ResealKeys is not null,
            WayBack = wayBack,
        };

        _end.Failing += RejectRequests;
        _end.Failing += _rooms.Backend.Abandon;
        _jobs.Attach(_end, Health);
    }

    /// <summary>Reads the data directory and starts the member's threads. It serves once <see cref="Ready"/> completes.</summary>
    /// <exception cref="BootException">The member cannot start. The exception gives the cause and the fix.</exception>
    public static async Task<Member> StartAsync(
        IFileSystem files, MemberOptions options, PeerLinks peers, IMemberObserver observer, TimeProvider clock, Logger log, CancellationToken cancellationToken)
    {
        options = options with { BcryptCost = CostOf(options.BcryptCost, log.For("auth")) };
        var memory = new MemoryAccountant(options.HeapBytes, log.For("server/memory"));
        Func<long> maxLogBytes = options.LogBudget;
        options = options with { LogBudget = () => Math.Min(maxLogBytes(), memory.FloorOf(MemoryUse.Log)) };
        long tokenBytes = Math.Min(MaxTokenBytes, memory.FloorOf(MemoryUse.Sessions));
        var tokens = TokenProvider.Open(options.AuthToken, options.TokenTtl, clock, log.For("auth"), tokenBytes, options.KeyProtection);
        memory.Follow(MemoryUse.Sessions, () => tokens.Bytes);
        var reserve = new DiskReserve(files, options, log.For("server/storage"));
        var commits = new CommitRelay(observer, reserve, options.DatabasePath, log.For("server/storage"));
        var boot = new MemberBoot(files, options, peers.Calls, observer, commits, tokens, memory, clock, log.For("server/boot"));
        BootedMember booted = await boot.RunAsync(cancellationToken);
        var member = new Member(booted, files, reserve, options, peers, tokens, memory, observer, clock, log);
        commits.OnFailure(member._end.Fail);
        try
        {
            // A restarted member whose content differs from the others' must not join them again.
            if (await member._corruptionCheck.BeforeJoiningAsync(cancellationToken) is { } rejection)
                throw rejection;
            member.Audit = member._lifetime.Own(EntryAudit.Attach(member._parts, member._applyLoop));
        }
        catch
        {
            await member._lifetime.DisposeAsync();
            throw;
        }
        member.Start(clock);
        return member;
    }

    /// <summary>Completes when the member serves every call; fails if the member stops before.</summary>
    public Task Ready { get; private set; } = Task.CompletedTask;

    public Readiness Readiness => _entry.Readiness;

    public bool IsReady => Readiness == Readiness.Ready;

    public bool DiffersFromPeers => _corruptionCheck.FoundDifference;

    public bool IsStandby(ulong memberId) => Cluster.Current.Find(memberId) is { } member && _options.Autopilot.IsStandby(member);

    public TimeSpan Stall => _choice.Stalls.Longest;

    public ValueTask WaitForProgressAsync(CancellationToken cancellationToken) => _choice.Stalls.WaitForProgressAsync(cancellationToken);

    /// <summary>Completes when the member stops by itself. The result is the failure, or null if the member was removed.</summary>
    public Task<Exception?> Stopped => _end.Task;

    /// <summary>The number of heartbeat intervals handled since the start. If it stops growing for long, the member is stuck.</summary>
    public long Ticks => _memberLoop.Ticks;

    public ulong ClusterId => _booted.ClusterId;

    public ulong MemberId => _booted.MemberId;

    public ulong RaftTerm => _view.Term;

    public ulong LeaderId => _view.LeaderId;

    public Task<RaftStatus> RaftStatusAsync(CancellationToken cancellationToken) => _membership.AskStatusAsync(cancellationToken);

    public async Task<IReadOnlyList<MemberHash>> AskForHashesAsync(long revision, CancellationToken cancellationToken) =>
        [.. (await _hashes.AskAllAsync(revision, cancellationToken))
            .Select(static one => new MemberHash(one.MemberId, one.Hash.Hash, one.Hash.CompactRevision, one.Hash.CurrentRevision))];

    public bool HasLeader => _view.HadLeaderWithin(_options.ElectionTimeout);

    public TimeSpan? TimeWithoutLeader => _view.TimeWithoutLeader;

    public DateTimeOffset LeaderSince => _view.LeaderSince;

    public AppendTraffic AppendTraffic { get; }

    /// <remarks>An entry may be applied and acknowledged before the member loop has published its commit.</remarks>
    public ulong CommittedIndex => Math.Max(_view.CommittedIndex, _applied.Index);

    public ulong AppliedIndex => _applied.Index;

    public ulong SavedIndex => _memberLoop.SavedIndex;

    public TimeSpan LastSaveTime => _choice.Vitals.LastSave;

    public int PendingProposals => _clients.Waiting;

    public long FailedProposals => _clients.Refused;

    public ReadOnlyKv Kv { get; }

    public ReadOnlyLeases Leases { get; }

    public ReadOnlyAuth Auth { get; }

    public ReadOnlyCluster Cluster { get; }

    public ReadOnlyV2 V2 { get; }

    public ReadOnlyAlarms Alarms { get; }

    public ReadOnlyBackend Backend { get; }

    public bool IsDiskFull => Backend.Health == BackendHealth.OutOfSpace || _reserve.IsSpent;

    public MemoryAccountant Memory { get; }

    public bool IsMemoryFull => _memory.IsFull;

    public long StateBytes => _memory.Bytes;

    public UserHoldings Holdings { get; }

    public Room RoomOf(Resource resource) => _room.Of(resource);

    public IQuota Quota { get; }

    public bool IsFenced => _fence.IsClosed;

    public long MinimumLeaseSeconds => _options.MinimumLeaseSeconds;

    /// <summary>Handles the requests of other members that are not raft messages.</summary>
    public IPeerAnswers PeerAnswers { get; }

    public ITokenDirectory Tokens { get; }

    public AppliedFeed Feed { get; }

    public AuditLog? Audit { get; private set; }

    public DamageStatus Damage => _damage.Status;

    public HealthChecks Health { get; } = new();

    public Advice Advice => _options.Advice;

    public ArchiveStatus? Archive => _archiver?.Status;

    public ArchiveHistory? History => _archiver?.History;

    public EncryptionStatus? Encryption => _rotation?.Status is { } own ? _archiver?.AddTo(own) ?? own : null;

    /// <summary>The bytes that count against <see cref="MemberOptions.LogBudget"/>: raft's entries, received messages and the database's
    /// uncommitted writes. Reading it takes no lock.</summary>
    internal long LogBytes => _memberLoop.EntryBytes + _inbox.ReceivedBytes + _rooms.Backend.PendingBytes;

    /// <summary>The member's stores. Tests use them to force commits.</summary>
    internal StoreRooms Rooms => _rooms;

    /// <summary>The number of peer messages that raft has not taken yet. The simulator uses it to find leaks.</summary>
    internal int ReceivedMessages => _inbox.ReceivedMessages;

    private bool MayLead => IsReady && !_hasResigned && !IsDiskFull && !Damage.IsDamaged;

    public ValueTask<ApplyResult> ProposeAsync(
        RequestKind kind, ReadOnlyMemory<byte> request, Identity identity, CancellationToken cancellationToken, IRequestSource? source = null) =>
        _fencedCalls.ProposeAsync(kind, request.Span, identity, source, cancellationToken);

    public ValueTask<V2Result> ProposeV2Async(Request request, CancellationToken cancellationToken, IRequestSource? source = null) =>
        _fencedCalls.ProposeV2Async(request, source, cancellationToken);

    public ValueTask ReadBarrierAsync(CancellationToken cancellationToken) =>
        _view.ReadsNeedNoQuorum ? ValueTask.CompletedTask : _barrier.WaitAsync(cancellationToken);

    public bool RenewsInBatches => _leaseCalls.RenewsInBatches;

    public ValueTask<long> RenewLeaseAsync(long leaseId, CancellationToken cancellationToken) =>
        _fencedCalls.RenewLeaseAsync(leaseId, cancellationToken);

    public async Task<bool> UnfenceAsync(CancellationToken cancellationToken)
    {
        await ReadBarrierAsync(cancellationToken);
        return await _fence.LiftAsync(cancellationToken);
    }

    public ValueTask<LeaseStatus?> LeaseTimeToLiveAsync(long leaseId, bool withKeys, CancellationToken cancellationToken) =>
        _leaseCalls.TimeToLiveAsync(leaseId, withKeys, cancellationToken);

    public long NextLeaseId()
    {
        long id;
        do
            id = (long)(_ids.Next() & long.MaxValue);
        while (id == 0);
        return id;
    }

    public bool HasGoMember => _capabilities.HasGoMember;

    public bool MayHaveGoBefore(ClusterVersion release) => _capabilities.MayHaveGoBefore(release);

    public Dissent DissentOn(Dispute dispute) => _capabilities.DissentOn(dispute);

    public bool HasPeerThatSealsKeys => _capabilities.AnyHas(Feature.SealsKeys);

    public PeerCondition ConditionOf(ulong memberId) =>
        memberId == MemberId ? new(TimeSpan.MaxValue, IsOurs: true) : new(_network.ConnectedFor(memberId), _capabilities.IsOurs(memberId));

    public ValueTask<IReadOnlyList<StoredMember>> ChangeMembershipAsync(MembershipRequest request, CancellationToken cancellationToken) =>
        request.Action is MembershipAction.Add or MembershipAction.AddLearner && _damage.HasQuarantine
            // A new member could not get a snapshot while records are quarantined.
            ? ValueTask.FromException<IReadOnlyList<StoredMember>>(new EtcdException(EtcdError.RecordDamaged))
            : _membership.ChangeAsync(request, cancellationToken);

    public EtcdError? FindRejectionWithoutQuorum(MembershipRequest request) => _membership.FindRejectionWithoutQuorum(request);

    public ValueTask MoveLeaderAsync(ulong target, CancellationToken cancellationToken) =>
        _choice.Calls.MoveAsync(target, cancellationToken);

    /// <summary>Transfers leadership to another voter, if there is one. Call it before a stop, while clients are still served.</summary>
    public ValueTask ResignAsync()
    {
        _hasResigned = true;
        return _end.Task.IsCompleted ? default : _choice.Calls.ResignAsync(); // A failed member cannot report raft's progress.
    }

    public ValueTask<string> DowngradeAsync(DowngradeRequest.Types.DowngradeAction action, string version, CancellationToken cancellationToken) =>
        _downgrades.RunAsync(action, version, cancellationToken);

    public ValueTask DefragmentAsync(CancellationToken cancellationToken) => new(_upkeep.DefragmentAsync(cancellationToken));

    public Task<EncryptionStatus> RotateEncryptionKeyAsync(CancellationToken cancellationToken) =>
        _rotation?.RotateAsync(cancellationToken) ?? Task.FromException<EncryptionStatus>(
            new KeyException(KeyError.Missing, "this member does not encrypt its files", "start it with --encryption-key"));

    public ValueTask<string> AuthenticateAsync(
        string userName, string password, LoginMemory? memory, bool beginsSession, CancellationToken cancellationToken) =>
        _logins.AuthenticateAsync(userName, password, memory, beginsSession, cancellationToken);

    public ValueTask LogOutAsync(string token, CancellationToken cancellationToken) => _logouts.LogOutAsync(token, cancellationToken);

    public ValueTask<string> HashPasswordAsync(string password, CancellationToken cancellationToken) => _logins.HashAsync(password, cancellationToken);

    public ValueTask<bool> VerifyPasswordAsync(string bcryptText, string password, CancellationToken cancellationToken) =>
        _logins.VerifyAsync(bcryptText, password, cancellationToken);

    public void RaiseNoSpace() => _noSpace.Raise();

    public void Stop(InvariantException broken) => _end.Fail(broken);

    /// <summary>Stops a running member after a check has found that it should not have started.</summary>
    public void Stop(BootException cause) => _end.Fail(cause);

    /// <summary>Stops the member in order: rejects new requests, completes the waiting ones, and closes the log and the database.</summary>
    public async ValueTask DisposeAsync()
    {
        // The caller may have been resumed on one of the member's threads by a rejected request. The stop waits for those threads, so it
        // must move to another thread first.
        if (_options.Executor.HasThreads)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await _lifetime.DisposeAsync();
    }

    private static int CostOf(int bcryptCost, Logger log)
    {
        if (bcryptCost is >= Bcrypt.MinCost and <= Bcrypt.MaxCost)
            return bcryptCost;
        log.Warn(
            "use default bcrypt cost instead of the invalid given cost",
            ("min-cost", Bcrypt.MinCost), ("max-cost", Bcrypt.MaxCost), ("default-cost", Bcrypt.DefaultCost), ("given-cost", bcryptCost));
        return Bcrypt.DefaultCost;
    }

    /// <summary>Starts the member's loops and features. A stop undoes these steps in reverse order.</summary>
    private void Start(TimeProvider clock)
    {
        _applied.Publish(_booted.Start.Index);
        _applied.NoteTerm(_booted.Start.Term, _booted.Start.Index);
        _network.Start(_front);
        _roster.Expect(_booted.Remotes);
        _effects.StateReplaced(_booted.Start.Index);
        _rooms.Backend.StartCommitLoop(_options.Executor, _logWriter.SaveUpTo);
        _lifetime.OnStop(_proposer.Stop); // Rejects proposals that arrive while the loops stop.
        Run(_logThread, _logWriter.Step);
        _lifetime.OnStop(_snapshots.Finish); // The log writer must still run, to record a snapshot that is being written.
        Run(_applyThread, _applyLoop.Step);
        _lifetime.Own(_reader).Start();
        Run(_raftThread, _memberLoop.Step);
        _lifetime.AwaitOnStop(() => new ValueTask(_network.StopAsync()));
        _upkeep.Start(_lifetime);
        _lifetime.Own(_options.Executor.StartTicker("etcd-tick", _options.HeartbeatInterval, clock, Tick));
        Lifetime running = _lifetime.Nest();
        _lifetime.OnStop(RejectRequests);
        _lifetime.OnStop(_stopping.Cancel); // Cancel runs its callbacks on this thread; CancelAsync would need a pool thread.
        _lifetime.AwaitOnStop(_retirement.WaitForLastMessagesAsync);
        var lifetimes = new FeatureLifetimes(_lifetime.Nest(), running);
        _parts.OnStart.ForEach(start => start(lifetimes));
        Ready = EnterAsync();
        if (!_options.InitialElectionTickAdvance)
            return;
        _inbox.Tell(new LoopEvent.Campaign());
        _ = _jobs.RunAsync("first election", _firstElection.WaitForPeersAsync, _stopping.Token);
    }

    private void Run(IOwnerLoop loop, Action step)
    {
        loop.Start(step);
        _lifetime.OnStop(loop.Stop, $"loop of {step.Target?.GetType().Name}");
    }

    private void Tick()
    {
        _inbox.Tell(LoopEvent.Tick.Instance);
        _upkeep.Timers.Tick();
    }

    // Waits until the cluster knows this member. By then, every entry that was committed before the start has been applied.
    private async Task EnterAsync()
    {
        await _entry.RunAsync(_stopping.Token);
        _noSpace.NoteStart();
    }

    private void RejectRequests()
    {
        _front.Stop();
        Feed.Stop();
        _proposer.Stop();
        _barrier.Fail(EtcdError.Stopped);
    }
}
