using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Server.Snapshots;
using Etcd.Server.Storage;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Loop;

/// <summary>The member loop with its log writer and apply loop played by hand; no tick ever comes.</summary>
public sealed class MemberLoopTests : IDisposable
{
    private const ulong Self = 1;

    private readonly LoopInbox _inbox = new(static () => { });
    private readonly LogInbox _log = new(static () => { });
    private readonly ApplyInbox _apply = new(static () => { });
    private readonly SentMessages _sent = new();
    private readonly List<byte> _applied = [];
    private readonly RaftView _view = new(TimeProvider.System);
    private readonly ProposalTable _clients = new(static _ => EtcdError.Timeout, new Unobserved(), TimeProvider.System);
    private readonly BatchingBackend _backend = BatchingBackend.Open(new CrashDisk(1), "/db", new BackendOptions(), TimeProvider.System);
    private readonly MemberLoop _loop;

    public MemberLoopTests()
    {
        var options = new MemberOptions { Name = "m", DataDirectory = "d", PeerUrls = [], ClientUrls = [], InitialCluster = "" };
        var storage = new MemoryStorage();
        var raft = new RaftNode(new RaftConfig { Id = Self, Storage = storage, AsyncStorageWrites = true, CheckQuorum = true, PreVote = true });
        Assert.Null(raft.Bootstrap([new Peer(Self, default)]));
        _view.SetVoters(Self, raft.Status().Config);
        var cluster = new Cluster(_backend, new V2Store(), maxLearners: 1);
        var rooms = new StoreRooms(_backend, Mvcc: null!, Leases: null!, Auth: null!, cluster, V2: null!, Alarms: null!); // For snapshots, which nobody sends here.
        var snapshots = new SnapshotSender(rooms, _sent, _apply, new AppliedPosition(), _inbox, TimeProvider.System, Logger.None);
        var heartbeats = new HeartbeatPace(options.HeartbeatInterval, TimeProvider.System, Logger.None);
        var peers = new PeerSender(cluster, _sent, snapshots, new AppendTraffic(TimeProvider.System), heartbeats, new Unobserved());
        var barrier = new ReadBarrier(static () => 1, _inbox, ThreadExecutor.Instance, TimeProvider.System);
        _loop = new MemberLoop(raft, storage, _inbox, _log, _apply, peers, _view, barrier, _clients, options, new Unobserved(), Logger.None);
    }

    public void Dispose() => _backend.Dispose();

    // The first configuration is a committed entry that waits to be applied; raft ignores a campaign until it is.
    [Fact]
    public void Campaign_BeforeTheFirstConfigurationIsApplied_IsNotForgotten()
    {
        _inbox.Tell(new LoopEvent.Campaign());
        _loop.Step();
        Assert.False(_view.IsLeader);
        DoAllStorageWork();
        Assert.True(_view.IsLeader);
        Assert.Equal(2UL, _view.Term); // One election, not one per step.
    }

    // A leader that was paused finds the messages of its successor in its inbox and, after them, what its own clock has made it
    // propose meanwhile. Raft would forward that to the successor, whose leases run on.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ProposeAsLeader_SameStepBringsASuccessor_IsRejected(bool isMembershipChange)
    {
        const ulong Successor = 2;
        _inbox.Tell(new LoopEvent.Campaign());
        _loop.Step();
        DoAllStorageWork();
        ulong term = _view.Term;
        _inbox.Tell(new LoopEvent.Received(new Message { Type = MessageType.Heartbeat, From = Successor, To = Self, Term = term + 1 }));
        Task<ApplyResult> response = _clients.Wait(7, kind: null, 0, CancellationToken.None).AsTask();
        _inbox.Tell(isMembershipChange
            ? new LoopEvent.ProposeConfChange(new ConfChange(7, ConfChangeType.RemoveNode, Successor, default), term)
            : new LoopEvent.ProposeAsLeader(new Proposal(7, new byte[] { 1 }), term));
        _loop.Step();
        DoAllStorageWork();
        Assert.Equal(Successor, _view.LeaderId);
        Assert.DoesNotContain(_sent.All, static message => message.Type == MessageType.Prop);
        Assert.Same(EtcdError.NotLeader, (await response.WaitAsync(TimeSpan.FromSeconds(30))).Error);
    }

    // A cluster without a leader refuses writes. When it has one again, a refused write must not overwrite an acknowledged one.
    [Fact]
    public void Step_LeaderComesAfterAClientWasRefused_ProposesOnlyForThoseWhoWait()
    {
        Propose(1);
        Propose(2);
        _loop.Step(); // Nobody leads: both wait.
        _clients.Refuse(1, EtcdError.DeadlineExceeded);
        _inbox.Tell(new LoopEvent.Campaign());
        _loop.Step();
        DoAllStorageWork();
        Assert.True(_view.IsLeader);
        Assert.Equal([2], _applied);
    }

    // The proposal was under way while its sender's client gave up and another term began.
    [Fact]
    public void Received_ProposalForwardedInAnEarlierTerm_IsDropped()
    {
        _inbox.Tell(new LoopEvent.Campaign());
        _loop.Step();
        DoAllStorageWork();
        Forward(value: 1, _view.Term - 1);
        Forward(value: 2, _view.Term);
        Forward(value: 3, term: 0); // Go's members do not say their term.
        _loop.Step();
        DoAllStorageWork();
        Assert.Equal([2, 3], _applied);
    }

    private void Propose(byte value)
    {
        _ = _clients.Wait(value, kind: null, 0, CancellationToken.None).AsTask();
        _inbox.Proposals.Add(new Proposal(value, new[] { value }));
    }

    private void Forward(byte value, ulong term) => _inbox.Tell(new LoopEvent.Received(
        new Message { Type = MessageType.Prop, From = 2, To = Self, LogTerm = term, Entries = [new Entry(0, 0, EntryType.Normal, new[] { value })] }));

    private void DoAllStorageWork()
    {
        while (_log.Appends.Count + _apply.Committed.Count > 0)
        {
            foreach (Message append in _log.Appends.TakeAll())
                _inbox.Tell(new LoopEvent.Appended(append));
            _loop.Step();
            foreach (Message apply in _apply.Committed.TakeAll())
                Apply(apply);
            _loop.Step();
        }
    }

    private void Apply(Message apply)
    {
        foreach (Entry entry in apply.Entries)
        {
            if (entry is { Type: EntryType.Normal, Data.IsEmpty: false })
                _applied.Add(entry.Data.Span[0]);
            if (entry.Type == EntryType.ConfChange)
                _inbox.Tell(new LoopEvent.ConfChanged(ConfChangeCodec.Read(entry.Data)));
        }
        _inbox.Tell(new LoopEvent.Applied(apply));
    }
}
