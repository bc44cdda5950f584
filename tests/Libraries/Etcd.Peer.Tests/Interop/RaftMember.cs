using System.Collections.Concurrent;
using System.Net;
using Etcd.Foundation.Metrics;
using Etcd.Peer.Tests.Cluster;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Peers;
using Etcd.Server.Snapshots;
using Etcd.Store.Membership;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Interop;

/// <summary>A member that is only raft in memory behind our network: it votes, follows, leads and remembers, and stores nothing.</summary>
internal sealed class RaftMember : IPeerMember, IAsyncDisposable
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly MemoryStorage _storage = new();
    private readonly PeerListener _listener;
    private readonly CancellationTokenSource _stopping = new();
    private RaftNode? _node;
    private Task _ticking = Task.CompletedTask;

    private RaftMember()
    {
        Answers = new FakeAnswers(0);
        var options = new PeerOptions();
        Network = new PeerNetwork(options, new MetricRegistry(), TimeProvider.System, Log.Log);
        _listener = new PeerListener(Network, new AnswersOf(this), options, Log.Log);
        Calls = new PeerCalls(options);
    }

    public ulong MemberId { get; private set; }

    public ulong ClusterId { get; private set; }

    public IReadOnlyList<string> PeerUrls { get; private set; } = [];

    public string Url => PeerUrls[0];

    public FakeAnswers Answers { get; private set; }

    public LogLines Log { get; } = new();

    public PeerNetwork Network { get; }

    public PeerCalls Calls { get; }

    /// <summary>Payloads of the normal entries that were committed, in order.</summary>
    public ConcurrentQueue<byte[]> Committed { get; } = [];

    /// <summary>Types of messages that came from the other member.</summary>
    public ConcurrentDictionary<MessageType, int> Received { get; } = [];

    public bool Leads
    {
        get
        {
            lock (_lock)
                return _node!.BasicStatus().SoftState.Role == RaftRole.Leader;
        }
    }

    public ulong LeaderId
    {
        get
        {
            lock (_lock)
                return _node!.BasicStatus().SoftState.LeaderId;
        }
    }

    /// <summary>Opens the peer listener, so that the URL is known.</summary>
    public static async Task<RaftMember> ListenAsync()
    {
        var member = new RaftMember();
        member._listener.Listen(new IPEndPoint(IPAddress.Loopback, 0));
        await member._listener.StartAsync(CancellationToken.None);
        member.PeerUrls = [$"http://127.0.0.1:{((IPEndPoint)member._listener.EndPoints.Single()).Port}"];
        return member;
    }

    /// <summary>Becomes the second member of a cluster that begins now.</summary>
    /// <param name="electionTicks">High: it never campaigns by itself.</param>
    public void Join(string otherName, string otherUrl, string token, int electionTicks)
    {
        StoredMember[] members =
        [
            new StoredMember(ClusterIdentity.InitialMemberId([Url], token)) { Name = "ours", PeerUrls = [Url] },
            new StoredMember(ClusterIdentity.InitialMemberId([otherUrl], token)) { Name = otherName, PeerUrls = [otherUrl] },
        ];
        MemberId = members[0].Id;
        ClusterId = ClusterIdentity.ClusterId(members.Select(static member => member.Id));
        Answers = new FakeAnswers(ClusterId) { Members = [.. members.OrderBy(static member => member.Id)] };
        _node = new RaftNode(new RaftConfig
        {
            Id = MemberId,
            Storage = _storage,
            ElectionTick = electionTicks,
            CheckQuorum = true,
            PreVote = true,
            Seed = 1,
        });
        lock (_lock)
        {
            Assert.Null(_node.Bootstrap([.. members.OrderBy(static member => member.Id).Select(static member => new Raft.Peer(member.Id, MemberJson.Encode(member)))]));
            Process();
        }
        Network.Start(this);
        Network.AddPeer(members[1].Id, [otherUrl]);
        _ticking = TickAsync();
    }

    public MessageRefusal? Receive(Message message)
    {
        Received.AddOrUpdate(message.Type, 1, static (_, count) => count + 1);
        lock (_lock)
        {
            if (_node is null || message.To != MemberId)
                return MessageRefusal.NotForMe;
            _node.Step(message);
            Process();
        }
        return null;
    }

    public long MaxQueueBytes => 256 << 20;

    public bool IsRemoved(ulong memberId) => false;

    public Task<long> SaveSnapshotDatabaseAsync(ulong index, Stream database, CancellationToken cancellationToken) => throw new IOException("stores nothing");

    public Task<SnapshotPart?> SaveSnapshotPartAsync(ReadOnlyMemory<byte> part, CancellationToken cancellationToken) =>
        throw new IOException("stores nothing");

    public bool HasSnapshotDatabase(ulong index) => false;

    public void ReportUnreachable(ulong memberId)
    {
        lock (_lock)
            _node?.ReportUnreachable(memberId);
    }

    public void ReportEnded(ulong memberId)
    {
        // Its election timeout does.
    }

    public void ReportSnapshot(ulong memberId, bool succeeded)
    {
        lock (_lock)
            _node?.ReportSnapshot(memberId, succeeded ? SnapshotStatus.Finish : SnapshotStatus.Failure);
    }

    public void RemovedFromCluster(string saidBy) => throw new InvalidOperationException("nobody removes it");

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _ticking;
        await Network.StopAsync();
        using var now = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _listener.StopAsync(now.Token);
        await _listener.DisposeAsync();
        Calls.Dispose();
        _stopping.Dispose();
    }

    private async Task TickAsync()
    {
        using var timer = new PeriodicTimer(s_tick);
        try
        {
            while (await timer.WaitForNextTickAsync(_stopping.Token))
            {
                lock (_lock)
                {
                    _node!.Tick();
                    Process();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed.
        }
    }

    /// <summary>Saves, applies and sends what raft has ready. Under the lock.</summary>
    private void Process()
    {
        while (_node!.HasReady)
        {
            Ready ready = _node.Ready();
            if (!ready.HardState.IsEmpty)
                _storage.SetHardState(ready.HardState);
            _storage.Append(ready.Entries.Span);
            foreach (Message message in ready.Messages)
                Network.Send(message);
            foreach (Entry entry in ready.CommittedEntries.Span)
            {
                if (entry.Type == EntryType.ConfChange)
                    _node.ApplyConfChange(ConfChangeCodec.Read(entry.Data));
                else if (!entry.Data.IsEmpty)
                    Committed.Enqueue(entry.Data.ToArray());
            }
            _node.Advance();
        }
    }

    /// <summary>Answers of the member as it is by now.</summary>
    private sealed class AnswersOf(RaftMember member) : IPeerAnswers
    {
        public ulong ClusterId => member.ClusterId;

        public IReadOnlyList<StoredMember> Members => member.Answers.Members;

        public PeerVersions Versions => member.Answers.Versions;

        public Task<Server.Choosing.Fitness> MeasureFitnessAsync() => member.Answers.MeasureFitnessAsync();

        public ValueTask<bool> IsDowngradeEnabledAsync(CancellationToken cancellationToken) => member.Answers.IsDowngradeEnabledAsync(cancellationToken);

        public ValueTask<long?> RenewLeaseHereAsync(long leaseId, CancellationToken cancellationToken) => member.Answers.RenewLeaseHereAsync(leaseId, cancellationToken);

        public ValueTask<PeerLease> LeaseTimeToLiveHereAsync(long leaseId, bool withKeys, CancellationToken cancellationToken) =>
            member.Answers.LeaseTimeToLiveHereAsync(leaseId, withKeys, cancellationToken);

        public ValueTask<LeaseBatchResponse> LeaseBatchHereAsync(LeaseBatchRequest batch, CancellationToken cancellationToken) =>
            member.Answers.LeaseBatchHereAsync(batch, cancellationToken);

        public ValueTask<Protocol.Errors.EtcdError?> PromoteHereAsync(ulong memberId, string token, CancellationToken cancellationToken) =>
            member.Answers.PromoteHereAsync(memberId, token, cancellationToken);

        public PeerHash HashKv(long revision, CancellationToken cancellationToken) => member.Answers.HashKv(revision, cancellationToken);

        public ValueTask<DatabaseCondition> ConditionAsync(CancellationToken cancellationToken) =>
            member.Answers.ConditionAsync(cancellationToken);

        public Task SendDatabaseAsync(ulong memberId, Stream target, CancellationToken cancellationToken) =>
            member.Answers.SendDatabaseAsync(memberId, target, cancellationToken);
    }
}
