using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.CatchingUp;
using Etcd.Server.Choosing;
using Etcd.Server.Feed;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Server.Snapshots;
using Etcd.Server.Storage;
using Etcd.Server.Tests.Crashes;
using Etcd.Store;
using Etcd.Store.Apply;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Loop;

/// <summary>The member loop with its log writer and apply loop played by hand.</summary>
public sealed class MemberLoopTests : IDisposable
{
    private const ulong Self = 1;

    private static readonly ManualLoop s_byHand = new();

    private readonly LoopInbox _inbox = new(static () => { }, static () => long.MaxValue);
    private readonly LogInbox _log = new(s_byHand);
    private readonly ApplyInbox _apply = new(s_byHand);
    private readonly SentMessages _sent = new();
    private readonly List<byte> _applied = [];
    private readonly RaftView _view = new(TimeProvider.System);
    private readonly ProposalTable _clients = new(static _ => EtcdError.Timeout, new Unobserved(), TimeProvider.System);
    private readonly BatchingBackend _backend = BatchingBackend.Open(new CrashDisk(1), "/db", new BackendOptions(), TimeProvider.System);
    private readonly AppliedPosition _position = new();
    private readonly AppliedFeed _feed;
    private readonly MemberLoop _loop;

    /// <summary>Stands in for the state machine's member list.</summary>
    private readonly RaftNode _members = new(new RaftConfig { Id = Self, Storage = new MemoryStorage() });
    private long _budget = 80_000; // Eighths of 10,000 bytes.

    public MemberLoopTests()
    {
        var options = new MemberOptions { LogBudget = () => _budget, MaxRequestBytes = 1000, SnapshotCatchUpEntries = 1 };
        var storage = new MemoryStorage();
        var raft = new RaftNode(new RaftConfig { Id = Self, Storage = storage, AsyncStorageWrites = true, CheckQuorum = true, PreVote = true });
        Assert.Null(raft.Bootstrap([new Peer(Self, default)]));
        _view.SetVoters(Self, raft.Status().Config);
        var cluster = new Cluster(_backend, new V2Store(), maxLearners: 1);
        var rooms = new StoreRooms(_backend, Mvcc: null!, Leases: null!, Auth: null!, cluster, V2: null!, Alarms: null!); // For snapshots, which nobody sends here.
        _feed = new AppliedFeed(_position, static () => { }, ThreadExecutor.Instance);
        var snapshots = new SnapshotSender(
            rooms, _sent, _apply, _position, _inbox, _view, capabilities: null!, questions: null!, static () => 1, options,
            TimeProvider.System, Logger.None);
        var heartbeats = new HeartbeatPace(options.HeartbeatInterval, TimeProvider.System, Logger.None);
        var peers = new PeerSender(cluster, _sent, snapshots, new AppendTraffic(TimeProvider.System), heartbeats, new Unobserved());
        var barrier = new ReadBarrier(static () => 1, _inbox, ThreadExecutor.Instance, TimeProvider.System);
        var limits = new LogLimits(options, cluster);
        // A lone member reads no old entries.
        var catchUp = new CatchUp(index: null!, reader: null!, storage, costs: null!, limits, TimeProvider.System, Logger.None);
        var vitals = new Vitals(options, stalls: null!, databaseCommit: null!, TimeProvider.System); // Nobody reads them here.
        _loop = new MemberLoop(
            raft, storage, _inbox, _log, _apply, peers, _view, barrier, _clients, static _ => true, _feed, catchUp,
            new SegmentHold(index: null!, costs: null!, isOn: true), limits, vitals, options, new Unobserved(), Logger.None);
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

    // The learner applies its promotion and a write of its own client, and acknowledges that, while the leader has applied neither.
    [Fact]
    public void Reads_OfASoleVoterWithALearner_AskRaft()
    {
        Lead();
        Assert.True(_view.ReadsNeedNoQuorum);
        ChangeMembers(ConfChangeType.AddLearnerNode, 2);
        Assert.True(_view.IsSoleVoter);
        Assert.False(_view.ReadsNeedNoQuorum);
    }

    // The former member may still acknowledge entries that it got before the leader applied its removal.
    [Fact]
    public void Reads_AfterTheLastOtherMemberHasLeft_StillAskRaft()
    {
        Lead();
        ChangeMembers(ConfChangeType.AddLearnerNode, 2);
        ChangeMembers(ConfChangeType.RemoveNode, 2);
        _inbox.Tell(new LoopEvent.LeaderEntryApplied(_view.Term)); // A rejected membership change is an empty entry, too.
        Write(first: 1, count: 1);
        Assert.False(_view.ReadsNeedNoQuorum);
    }

    // The apply loop reports the leader's entry in the middle of a batch, and publishes the batch at its end.
    [Fact]
    public void Reads_BeforeTheBatchWithTheLeadersEntryIsPublished_AskRaft()
    {
        _inbox.Tell(new LoopEvent.Campaign());
        _loop.Step();
        Message? first = null;
        while (first is null)
        {
            foreach (Message append in _log.Appends.TakeAll())
                _inbox.Tell(new LoopEvent.Appended(append));
            _loop.Step();
            foreach (Message apply in _apply.Committed.TakeAll())
            {
                if (_view.IsLeader && apply.Entries[^1].Term == _view.Term)
                    first = apply;
                else
                    Apply(apply);
            }
            _loop.Step();
        }
        _inbox.Tell(new LoopEvent.LeaderEntryApplied(_view.Term));
        _loop.Step();
        Assert.False(_view.ReadsNeedNoQuorum);
        Apply(first);
        _loop.Step();
        Assert.True(_view.ReadsNeedNoQuorum);
    }

    // A leader that was paused finds the messages of its successor in its inbox and, after them, what its own clock has made it
    // propose meanwhile. Raft would forward that to the successor, whose leases run on.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ProposeAsLeader_SameStepBringsASuccessor_IsRejected(bool isMembershipChange)
    {
        const ulong Successor = 2;
        Lead();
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

    // An operator's removal may get into the log between the leader's decision and its proposal.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ProposeOwnChange_TheVotersAreNoLongerThoseThatWereCounted_IsRejected(bool haveChanged)
    {
        Lead();
        long before = _loop.EntryBytes;
        _ = _clients.Wait(7, kind: null, 0, CancellationToken.None).AsTask();
        var counted = new OwnChange(haveChanged ? [Self, 2] : [Self]);
        _inbox.Tell(new LoopEvent.ProposeConfChange(new ConfChange(7, ConfChangeType.RemoveNode, 3, default), _view.Term, counted));
        _loop.Step();
        Assert.Equal((haveChanged, haveChanged), (_loop.EntryBytes == before, _clients.Waiting == 0));
    }

    // A cluster without a leader refuses writes. When it has one again, a refused write must not overwrite an acknowledged one.
    [Fact]
    public void Step_LeaderComesAfterAClientWasRefused_ProposesOnlyForThoseWhoWait()
    {
        Propose(1);
        Propose(2);
        _loop.Step(); // Nobody leads: both wait.
        _clients.Refuse(1, EtcdError.DeadlineExceeded);
        Lead();
        Assert.True(_view.IsLeader);
        Assert.Equal([2], _applied);
    }

    // The proposal was under way while its sender's client gave up and another term began.
    [Fact]
    public void Received_ProposalForwardedInAnEarlierTerm_IsDropped()
    {
        Lead();
        Forward(value: 1, _view.Term - 1);
        Forward(value: 2, _view.Term);
        Forward(value: 3, term: 0); // Go's members do not say their term.
        _loop.Step();
        DoAllStorageWork();
        Assert.Equal([2, 3], _applied);
    }

    [Fact]
    public void Proposals_BeyondTheLeadersShare_WaitWhileForwardedOnesStillFit()
    {
        Lead();
        long before = _loop.EntryBytes;
        for (byte value = 1; value <= 15; value++)
            Propose(value, bytes: 1000);
        _loop.Step();
        Assert.Equal(10_000, _loop.EntryBytes - before);
        for (byte value = 101; value <= 120; value++)
            Forward(value, _view.Term, bytes: 1000);
        _loop.Step();
        Assert.Equal(21_000, _loop.EntryBytes - before);
        DoAllStorageWork();
        Assert.Equal([.. Values(1, 10), .. Values(101, 11), .. Values(11, 5)], _applied);
    }

    [Fact]
    public void Proposals_OfAFollower_KeepWithinItsWindowUntilAppliedOrLost()
    {
        Lead();
        var heartbeat = new LoopEvent.Received(new Message { Type = MessageType.Heartbeat, From = 2, To = Self, Term = _view.Term + 1 });
        _inbox.Tell(heartbeat);
        for (byte value = 1; value <= 20; value++)
            Propose(value, bytes: 1000);
        Assert.Equal(Values(1, 5), ForwardedAfterStep());
        Assert.Equal(Values(1, 5), ForwardedAfterStep());
        _clients.Claim(5, ApplyResult.Done(0));
        Assert.Equal(Values(1, 10), ForwardedAfterStep());
        for (int tick = 0; tick <= new MemberOptions().ElectionTicks; tick++)
        {
            _inbox.Tell(LoopEvent.Tick.Instance);
            _inbox.Tell(heartbeat);
        }
        Assert.Equal(Values(1, 15), ForwardedAfterStep());
    }

    [Fact]
    public void Append_WithOnlyACommitIndex_WaitsForTheNextWrite_AndIsAcknowledgedOnlyAfterAHeartbeat()
    {
        Message append = FollowUpToOneEntry();
        DoAllStorageWork();
        Assert.Equal([append.Index + 1], Acknowledged());
        _log.Commits.TakeAll();
        Message commit = append with { Index = append.Index + 1, LogTerm = append.Term, Commit = append.Index + 1, Entries = [] };
        Receive(commit);
        Assert.Equal((0, commit.Commit), (_log.Appends.Count, Assert.Single(_log.Commits.TakeAll()).Commit));
        Assert.Single(Acknowledged());
        Receive(new Message { Type = MessageType.Heartbeat, From = 2, To = Self, Term = append.Term });
        Receive(commit);
        Assert.Equal([commit.Index, commit.Index], Acknowledged());
    }

    [Fact]
    public void Append_WithoutEntries_WhileEarlierOnesAreBeingSaved_IsNotAcknowledgedBeforeThem()
    {
        Message append = FollowUpToOneEntry();
        Receive(append with { Index = append.Index + 1, LogTerm = append.Term, Entries = [] });
        Assert.Empty(Acknowledged());
        DoAllStorageWork();
        Assert.Equal([append.Index + 1], Acknowledged());
    }

    [Fact]
    public void Append_WithoutEntries_InANewTerm_IsNotAcknowledgedBeforeTheTermIsSaved()
    {
        Lead();
        ulong term = _view.Term;
        Receive(new Message { Type = MessageType.App, From = 2, To = Self, Term = term + 1, Index = _position.Index, LogTerm = term });
        Assert.Empty(Acknowledged());
        DoAllStorageWork();
        Assert.Equal([_position.Index], Acknowledged());
    }

    [Fact]
    public void Appends_BeyondTheBacklog_WaitForRoom()
    {
        ulong last = ReceiveMoreThanFits();
        DoAllStorageWork();
        Assert.Equal((last, 0), (Acknowledged()[^1], _inbox.ReceivedBytes));
    }

    [Fact]
    public void Appends_ThatWait_AreDroppedWithTheirLeader()
    {
        ulong last = ReceiveMoreThanFits();
        Assert.NotEqual(0, _inbox.ReceivedBytes);
        Receive(new Message { Type = MessageType.Heartbeat, From = 3, To = Self, Term = _view.Term + 1 });
        Assert.Equal(0, _inbox.ReceivedBytes);
        DoAllStorageWork();
        Assert.DoesNotContain(last, Acknowledged());
    }

    [Fact]
    public void Log_WithoutAnySnapshot_StaysWithinABudgetThatShrinks()
    {
        Lead();
        Write(1, 100);
        Assert.InRange(_loop.EntryBytes, 2000, 12_500);
        _budget = 8000;
        _loop.Step();
        Assert.InRange(_loop.EntryBytes, 0, 1250);
    }

    [Fact]
    public async Task Feed_GivesAnEntryOnlyWhenItIsApplied_AndLosesNoneToACancelledRead()
    {
        Lead();
        using FeedSubscription feed = _feed.Subscribe(_position.Index + 1);
        using var impatient = new CancellationTokenSource();
        Task<FeedBatch> read = feed.ReadAsync(impatient.Token);
        Propose(1);
        _loop.Step();
        _inbox.Tell(new LoopEvent.Appended(Assert.Single(_log.Appends.TakeAll())));
        _loop.Step();
        Assert.Equal(_position.Index + 1, _view.CommittedIndex);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        DoAllStorageWork();
        Assert.Equal((false, "1"), await ReadAsync(feed));
    }

    [Fact]
    public async Task Feed_KeepsUnreadEntriesPastASnapshot_UntilTheSubscriberLeaves()
    {
        Lead();
        FeedSubscription feed = _feed.Subscribe(_position.Index + 1);
        Write(1, 4);
        SaveSnapshot();
        Assert.Equal((false, "1,2,3,4"), await ReadAsync(feed));
        Write(5, 3);
        SaveSnapshot();
        Assert.Equal(3000, _loop.EntryBytes);
        feed.Dispose();
        Write(8, 1);
        SaveSnapshot();
        Assert.Equal(1000, _loop.EntryBytes);
    }

    [Fact]
    public async Task Feed_OfASubscriberBeyondTheBound_ReportsAGapAndGoesOn()
    {
        Lead();
        using FeedSubscription feed = _feed.Subscribe(_position.Index + 1);
        Write(1, 100);
        Assert.InRange(_loop.EntryBytes, 20_000, 30_000);
        SaveSnapshot();
        Assert.Equal((true, string.Join(',', Values(81, 20))), await ReadAsync(feed));
        Write(101, 1);
        Assert.Equal((false, "101"), await ReadAsync(feed));
    }

    private static byte[] Values(int first, int count) => [.. Enumerable.Range(first, count).Select(static value => (byte)value)];

    private static byte[] Data(byte value, int bytes) => [value, .. new byte[bytes - 1]];

    private void Lead()
    {
        _inbox.Tell(new LoopEvent.Campaign());
        _loop.Step();
        DoAllStorageWork();
    }

    private void ChangeMembers(ConfChangeType type, ulong member)
    {
        ulong requestId = 100 + (ulong)type;
        _ = _clients.Wait(requestId, kind: null, 0, CancellationToken.None).AsTask();
        _inbox.Tell(new LoopEvent.ProposeConfChange(new ConfChange(requestId, type, member, default), _view.Term));
        _loop.Step();
        DoAllStorageWork();
    }

    private Message FollowUpToOneEntry()
    {
        Lead();
        (ulong term, ulong last) = (_view.Term + 1, _position.Index);
        var append = new Message { Type = MessageType.App, From = 2, To = Self, Term = term, Index = last, LogTerm = term - 1 };
        Receive(append with { Entries = [new Entry(term, last + 1, EntryType.Normal, Data(1, bytes: 1))] });
        return append;
    }

    /// <returns>The last index.</returns>
    private ulong ReceiveMoreThanFits()
    {
        Message append = FollowUpToOneEntry();
        ulong last = append.Index + 1;
        for (byte value = 2; value <= 30; value++, last++)
        {
            Entry entry = new(append.Term, last + 1, EntryType.Normal, Data(value, bytes: 1000));
            Receive(append with { Index = last, LogTerm = append.Term, Commit = last + 1, Entries = [entry] });
        }
        return last;
    }

    private void Receive(Message message)
    {
        _inbox.Receive(message);
        _loop.Step();
    }

    private ulong[] Acknowledged() =>
        [.. _sent.All.Where(static message => message is { Type: MessageType.AppResp, Reject: false }).Select(static ack => ack.Index)];

    private void Write(int first, int count)
    {
        foreach (byte value in Values(first, count))
            Propose(value, bytes: 1000);
        _loop.Step();
        DoAllStorageWork();
    }

    private void SaveSnapshot()
    {
        _inbox.Tell(new LoopEvent.SnapshotSaved(new SnapshotMetadata(Snapshot.Empty.Metadata.ConfState, _position.Index, _view.Term)));
        _loop.Step();
    }

    private async Task<(bool FollowsGap, string Values)> ReadAsync(FeedSubscription feed)
    {
        Task<FeedBatch> read = feed.ReadAsync(CancellationToken.None);
        _loop.Step();
        FeedBatch batch = await read.WaitAsync(TimeSpan.FromSeconds(30));
        return (batch.FollowsGap, string.Join(',', batch.Entries.Select(static entry => entry.Data.Span[0])));
    }

    private byte[] ForwardedAfterStep()
    {
        _loop.Step();
        IEnumerable<Message> forwarded = _sent.All.Where(static message => message.Type == MessageType.Prop);
        return [.. forwarded.SelectMany(static message => message.Entries).Select(static entry => entry.Data.Span[0])];
    }

    private void Propose(byte value, int bytes = 1)
    {
        _ = _clients.Wait(value, kind: null, 0, CancellationToken.None).AsTask();
        _inbox.Proposals.Add(new Proposal(value, Data(value, bytes)));
    }

    private void Forward(byte value, ulong term, int bytes = 1) => _inbox.Tell(new LoopEvent.Received(
        new Message { Type = MessageType.Prop, From = 2, To = Self, Entries = [new Entry(0, 0, EntryType.Normal, Data(value, bytes))] }
            .WithForwardingTerm(term)));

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
            if (entry is { Type: EntryType.Normal, Data.IsEmpty: true })
                _inbox.Tell(new LoopEvent.LeaderEntryApplied(entry.Term));
            if (entry.Type == EntryType.ConfChange)
                _inbox.Tell(new LoopEvent.ConfChanged(entry.Index, _members.ApplyConfChange(ConfChangeCodec.Read(entry.Data))));
        }
        _position.Publish(apply.Entries[^1].Index);
        _inbox.Tell(new LoopEvent.Applied(apply));
    }
}
