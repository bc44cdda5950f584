using System.Runtime.InteropServices;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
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
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Server.Storage;

namespace Etcd.Server.Loop;

/// <summary>The loop that owns raft. Each step feeds all queued proposals and events to raft, and dispatches raft's output.</summary>
/// <remarks><code>
/// proposals ─┐            ┌─→ log writer (entries, hard state) ──→ Appended ─┐
/// events ────┴─→ raft ────┼─→ apply loop (committed entries) ────→ Applied ──┤
///      ↑                  └─→ peers                                          │
///      └─────────────────────────────────────────────────────────────────────┘
/// </code>
/// Disk writes are asynchronous (raft's AsyncStorageWrites): while one batch is being written, the next batch accumulates. This loop also
/// owns the in-memory log, so raft's storage needs no lock. It runs on one thread at a time, or step by step in the simulator.</remarks>
internal sealed class MemberLoop
{
    /// <summary>The maximum number of proposals in one raft message. It bounds how long heartbeats wait for a batch.</summary>
    private static int MaxBatch => Limit.Of(4096, least: 1);

    /// <summary>The byte limit for the proposals in one raft message, which a follower forwards to the leader as a whole.</summary>
    private static int MaxBatchBytes => Limit.Of(1024 * 1024, least: 128);

    /// <summary>The number of heartbeat intervals (500 ms by default) between retries of pending read index requests.</summary>
    private const int ReadIndexRetryTicks = 5;

    private readonly RaftNode _raft;
    private readonly MemoryStorage _storage;
    private readonly ulong _memberId;
    private readonly LoopInbox _inbox;
    private readonly LogInbox _logInbox;
    private readonly ApplyInbox _applyInbox;
    private readonly PeerOutbox _peers;
    private readonly RaftView _view;
    private readonly ReadBarrier _barrier;
    private readonly ProposalTable _clients;
    private readonly ParkedProposals _parked;
    private readonly LostProposals _lost;
    private readonly ForwardedBatches _forwarded;
    private readonly ReceivedProposals _received;
    private readonly ReceivedAppends _appends;
    private readonly WaitingConfChanges _confChanges;
    private readonly RaftMembers _members;
    private readonly List<Proposal> _batch = [];
    private readonly List<ReadOnlyMemory<byte>> _batchData = [];
    private readonly Answers _responses;
    private readonly TermFence _fence;
    private readonly LeaderEnd _leaderEnd;
    private readonly ElectionBackoff _backoff;
    private readonly OrderedTransfers _transfers;
    private readonly SoleVoterCommit _soleCommit;
    private readonly RemovalGate _removals;
    private readonly Vitals _vitals;
    private readonly LogBacklog _backlog;
    private readonly ProposalWindow _window;
    private readonly LogRetention _retention;
    private readonly CatchUp _catchUp;
    private readonly SegmentHold _hold;
    private readonly AppliedFeed _feed;
    private readonly IMemberObserver _observer;
    private readonly LoopTrace _trace;
    private readonly List<Entry> _appended = [];
    private readonly int _readRounds;
    private long _ticks;
    private long _entryBytes;
    private bool _wantsToLead;

    /// <param name="raft">The core, which this loop owns.</param>
    /// <param name="storage">The log in memory, which this loop owns as well.</param>
    /// <param name="inbox">The queues of proposals and events for this loop.</param>
    /// <param name="logWriter">Makes entries durable.</param>
    /// <param name="applyLoop">Applies committed entries.</param>
    /// <param name="peers">Takes messages to other members.</param>
    /// <param name="view">Publishes raft's state to other threads.</param>
    /// <param name="barrier">Readers that wait for a read index.</param>
    /// <param name="clients">The client requests that wait for their proposals.</param>
    /// <param name="checksTerm">Whether another member has <see cref="Capabilities.Feature.ProposalTerm"/>; null if unknown.</param>
    /// <param name="feed">Subscribers of applied entries, which read the log in memory through this loop.</param>
    /// <param name="catchUp">Raft's source of entries that have left memory.</param>
    /// <param name="hold">Keeps log segments for slow followers; this loop reports their progress to it.</param>
    /// <param name="limits">The limits on the memory that entries take.</param>
    /// <param name="vitals">Records how long disk writes, ticks and commits take.</param>
    /// <param name="options">Supplies the timeouts and the executor.</param>
    /// <param name="observer">Counts slow and failed read index requests.</param>
    /// <param name="log">Receives a debug trace of the loop.</param>
    public MemberLoop(
        RaftNode raft, MemoryStorage storage, LoopInbox inbox, LogInbox logWriter, ApplyInbox applyLoop, PeerSender peers, RaftView view,
        ReadBarrier barrier, ProposalTable clients, Func<ulong, bool?> checksTerm, AppliedFeed feed, CatchUp catchUp, SegmentHold hold,
        LogLimits limits, Vitals vitals, MemberOptions options, IMemberObserver observer, Logger log)
    {
        (_raft, _storage, _memberId) = (raft, storage, raft.BasicStatus().Id);
        (_inbox, _logInbox, _applyInbox) = (inbox, logWriter, applyLoop);
        (_view, _barrier, _clients, _observer, _trace) = (view, barrier, clients, observer, new LoopTrace(log));
        (_catchUp, _hold) = (catchUp, hold);
        _peers = new PeerOutbox(peers);
        _parked = new ParkedProposals(clients);
        _lost = new LostProposals(raft, clients, id => !options.WaitsForNextLeader ? false : id == _memberId ? true : checksTerm(id));
        _responses = new Answers(options.Executor);
        _fence = new TermFence(raft, clients, _responses);
        _confChanges = new WaitingConfChanges(raft, clients, _fence);
        _members = new RaftMembers(raft, founders: storage.LastIndex == 0 ? raft.BasicStatus().HardState.Commit : 0);
        _leaderEnd = new LeaderEnd(raft, _memberId);
        _backoff = new ElectionBackoff(raft, options.PreVote);
        (_transfers, _vitals) = (new OrderedTransfers(view), vitals);
        _soleCommit = new SoleVoterCommit(raft, view);
        _removals = new RemovalGate(raft, _logInbox);
        _backlog = new LogBacklog(() => limits.UnappliedBytes);
        _appends = new ReceivedAppends(raft, inbox, _backlog);
        _window = new ProposalWindow(raft, _backlog, clients, limits, options.ElectionTicks);
        _forwarded = new ForwardedBatches(raft, clients, isOn: options.WaitsForNextLeader);
        _received = new ReceivedProposals(raft, inbox, _window, _confChanges, ticksToHold: 2 * options.ElectionTicks);
        (_feed, _retention) = (feed, new LogRetention(storage, feed, limits, options.SnapshotCatchUpEntries));
        _readRounds = (int)(options.RequestTimeout / options.HeartbeatInterval) / ReadIndexRetryTicks;
    }

    /// <summary>Raised just before the loop fails because the log lacks entries that this member has acknowledged.</summary>
    public event Action? LogIsShort;

    /// <summary>Heartbeat intervals handled so far. Any thread may ask: if the count does not grow, the loop is stuck.</summary>
    public long Ticks => Volatile.Read(ref _ticks);

    /// <summary>The bytes of the entries in raft's log, saved or not, at the end of the last step. Any thread may read it.</summary>
    public long EntryBytes => Volatile.Read(ref _entryBytes);

    /// <inheritdoc cref="LogInbox.SavedCommitIndex"/>
    public ulong SavedIndex => _logInbox.SavedCommitIndex;

    /// <summary>Processes all queued events, proposals and read requests.</summary>
    public void Step()
    {
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Raft);
        WorkBatch.Begin(); // Combines this step's messages into one send per peer.
        try
        {
            StepRaft();
        }
        finally
        {
            WorkBatch.End();
        }
    }

    private void StepRaft()
    {
        foreach (LoopEvent occurred in _inbox.Events.TakeAll())
            Handle(occurred);
        NoteSaved();
        _appends.Release();
        CampaignIfWanted();
        _received.Propose();
        _confChanges.Propose();
        ProposeWaiting();
        do
        {
            if (_barrier.TakeBatch() is { } context)
            {
                _trace.ReadIndexAsked(context);
                _raft.ReadIndex(context);
            }
            while (_raft.HasReady)
                HandOut(_raft.Ready());
        }
        while (_barrier.HasQuestion); // A completed read index request may allow the next one to be sent.
        _peers.Flush();
        _window.StepEnded();
        if (_view.IsLeader)
            _vitals.FollowCommits(_backlog.LastIndex, _view.CommittedIndex);
        _retention.Enforce(NoteSaved(), _backlog.Bytes - _backlog.UnsavedBytes);
        Volatile.Write(ref _entryBytes, _storage.PayloadBytes + _backlog.UnsavedBytes + _backlog.MessageBytes);
        _feed.Serve(_storage, _logInbox.SavedCommitIndex);
        _responses.ResumeAll();
    }

    /// <returns>The last index that is both applied and saved. The log in memory is valid up to there.</returns>
    private ulong NoteSaved()
    {
        ulong saved = Math.Max(_logInbox.SavedCommitIndex, _raft.SavedCommitIndex);
        ulong done = Math.Min(saved, _raft.BasicStatus().AppliedIndex);
        _logInbox.SavedCommitIndex = saved;
        _backlog.Release(done);
        return done;
    }

    /// <summary>Starts an election if this member is the only voter and wants to lead. A new member may campaign only after it has applied
    /// its first configuration, so each step tries again, one election at a time, until there is a leader.</summary>
    private void CampaignIfWanted()
    {
        if (!_wantsToLead)
            return;
        SoftState state = _raft.BasicStatus().SoftState;
        if (state.LeaderId != RaftIds.None || !_view.IsSoleVoter)
            _wantsToLead = false;
        else if (state.Role == RaftRole.Follower && _raft.MayCampaign)
            _raft.Campaign();
    }

    /// <summary>Applies a membership change to raft. If the change removes the leader and leaves this member as the only voter, it
    /// campaigns at once, because saving its vote also syncs the commit of the removal. After a crash without that sync, it would wait for
    /// the removed member for ever.</summary>
    private void FollowMembers(LoopEvent.ConfChanged changed)
    {
        bool hadVotingLeader = !_view.IsLeader && _raft.Status().Config.Voters.Contains(_raft.BasicStatus().SoftState.LeaderId);
        _view.SetVoters(_memberId, _members.Follow(changed));
        if (hadVotingLeader && _view.IsSoleVoter)
        {
            _raft.ForgetLeader();
            _wantsToLead = true;
        }
    }

    private void Handle(LoopEvent occurred)
    {
        switch (occurred)
        {
            case LoopEvent.Tick:
                _backoff.Tick();
                _trace.Tick();
                _confChanges.Tick();
                _window.Tick();
                _logInbox.Tick();
                _lost.Tick();
                _received.Tick();
                foreach (Message repeat in _forwarded.Tick())
                    SendToPeer(repeat);
                _leaderEnd.Tick();
                _vitals.Tick();
                _catchUp.Tick(_raft);
                if (++_ticks % ReadIndexRetryTicks == 0)
                {
                    _parked.Prune();
                    _hold.Follow(_raft.Status().Progress);
                    int asked = _barrier.Asked;
                    _barrier.GiveUpAfter(_readRounds, EtcdError.Timeout);
                    _observer.Happened(MemberEvent.FailedReadIndex, asked - _barrier.Asked);
                    AskAgainForReadIndex();
                }
                break;
            case LoopEvent.Campaign:
                _wantsToLead = true;
                break;
            case LoopEvent.Received received:
                Receive(received.Message);
                break;
            case LoopEvent.PeerUnreachable lost:
                _raft.ReportUnreachable(lost.MemberId);
                _forwarded.Unreachable(lost.MemberId);
                break;
            case LoopEvent.PeerEnded ended:
                _leaderEnd.Ended(ended.MemberId);
                break;
            case LoopEvent.SnapshotSent { Index: { } index } sent:
                _catchUp.SnapshotArrived(sent.MemberId);
                _raft.ReportSnapshotArrived(sent.MemberId, index);
                break;
            case LoopEvent.SnapshotSent failed:
                _raft.ReportSnapshot(failed.MemberId, SnapshotStatus.Failure);
                break;
            case LoopEvent.EntriesRead read:
                _catchUp.EntriesRead(read.MemberId, read.Entries);
                _raft.ReportEntriesRead(read.MemberId);
                break;
            case LoopEvent.Appended appended when ReferenceEquals(appended.Message, LogInbox.SyncMarker):
                _removals.Synced().ForEach(Send);
                break;
            case LoopEvent.Appended appended:
                _backlog.Saved(appended.Message);
                _vitals.Saved(wasSynced: appended.Message.Entries.Count > 0);
                Remember(appended.Message);
                if (appended.Message.Snapshot is { IsEmpty: false } snapshot)
                {
                    _lost.SnapshotArrived();
                    _view.SetVoters(_memberId, snapshot.Metadata.ConfState);
                    _applyInbox.Committed.Add(appended.Message);
                }
                Deliver(appended.Message.Responses);
                break;
            case LoopEvent.Applied applied:
                _backlog.Applied();
                _view.NotePublished(applied.Message.Entries[^1].Term);
                Deliver(applied.Message.Responses);
                break;
            case LoopEvent.ConfChanged changed:
                FollowMembers(changed);
                break;
            case LoopEvent.LeaderEntryApplied applied:
                _view.LeaderEntryApplied(applied.Term);
                _lost.TermApplied(applied.Term);
                AskAgainForReadIndex();
                break;
            case LoopEvent.ProposeConfChange proposal:
                _confChanges.Add(proposal);
                break;
            case LoopEvent.ProposeAsLeader proposal:
                _fence.Propose(proposal.Proposal, proposal.Term);
                break;
            case LoopEvent.AnswerConfChange response:
                _responses.Add(response.Request);
                break;
            case LoopEvent.ReadersWait:
                break; // The event only wakes the loop; StepRaft requests the read index.
            case LoopEvent.SnapshotSaved saved:
                _retention.SnapshotSaved(saved.Position);
                break;
            case LoopEvent.TransferLeader transfer:
                _transfers.Began(transfer);
                _raft.TransferLeader(transfer.Target);
                break;
            case LoopEvent.SkipTicks skip:
                for (int i = 0; i < skip.Count; i++)
                    _raft.Tick();
                break;
            case LoopEvent.AskStatus ask:
                ask.Answer.TrySetResult(_raft.Status());
                break;
            default:
                throw new InvalidOperationException($"unknown event {occurred}");
        }
    }

    private void Receive(Message message)
    {
        _trace.Received(message);
        if (message.Type == MessageType.Prop)
        {
            _received.Add(message);
            return;
        }
        if (message.Type == MessageType.App)
        {
            _appends.Add(message);
            return;
        }
        _inbox.Took(message);
        if (message.Type == MessageType.Heartbeat)
        {
            if (message.Commit > _storage.LastIndex)
                RequireAcknowledged(message);
            _peers.AllowRepeat();
            _lost.HeartbeatArrived();
        }
        if (message.Type == MessageType.TimeoutNow)
            _transfers.Received(message);
        if (message.Type == MessageType.HeartbeatResp)
            _view.NoteHeartbeatResponse(message);
        _raft.Step(message);
    }

    /// <summary>Fails the member if a heartbeat that is not from an old term commits entries that the log lacks. A leader sends only a
    /// commit index that the receiver has acknowledged, so the receiver's disk has lost entries.</summary>
    private void RequireAcknowledged(Message heartbeat)
    {
        if (heartbeat.Term < _raft.BasicStatus().HardState.Term)
            return;
        using (ThreadRules.Enter(ThreadRole.Other)) // The raft loop is about to fail, so the handler may wait for the disk.
            LogIsShort?.Invoke();
        throw new Repairing.DamageException(
            $"tocommit({heartbeat.Commit}) is out of range [lastIndex({_storage.LastIndex})]. Was the raft log corrupted, truncated, or lost?");
    }

    /// <summary>Repeats the pending read index requests, because raft drops them when the leader changes or is not ready.</summary>
    private void AskAgainForReadIndex()
    {
        foreach (byte[] context in _barrier.TakeUnanswered())
        {
            _observer.Happened(MemberEvent.SlowReadIndex, times: 1);
            _trace.ReadIndexAskedAgain(context);
            _raft.ReadIndex(context);
        }
    }

    private void ProposeWaiting()
    {
        List<Proposal> waiting = _inbox.Proposals.TakeAll();
        if (waiting.Count == 0 && _parked.Count == 0 && !_lost.IsUnsettled)
            return;
        if (!_raft.TakesProposals || !_lost.TrySettle(_parked)
            || (_parked.Count > 0 && _window.RoomFor(_parked.First.Data.Length) < _parked.First.Data.Length))
        {
            _parked.Add(CollectionsMarshal.AsSpan(waiting));
            return;
        }
        if (_parked.Count > 0)
            waiting = _parked.TakeBefore(waiting);
        ReadOnlySpan<Proposal> rest = CollectionsMarshal.AsSpan(waiting);
        while (!rest.IsEmpty && ProposeBatch(rest) is > 0 and var done)
            rest = rest[done..];
        _parked.Add(rest); // The rest stays queued in order until the window has space and a leader accepts proposals.
    }

    /// <summary>Proposes as many queued proposals as fit in one raft message. It skips those whose clients no longer wait, because a write
    /// that was reported as failed must not be proposed afterwards.</summary>
    /// <returns>The number of proposals that were proposed or skipped; 0 if the first one has to wait.</returns>
    private int ProposeBatch(ReadOnlySpan<Proposal> waiting)
    {
        int firstBytes = waiting[0].Data.Length, count = 0;
        long maxBytes = Math.Min(_window.RoomFor(firstBytes), Math.Max(MaxBatchBytes, firstBytes)), bytes = 0;
        ulong lastId = 0;
        bool isTermBound = _lost.BindToTerm();
        _batch.Clear();
        _batchData.Clear();
        for (; count < waiting.Length && _batch.Count < MaxBatch && bytes + waiting[count].Data.Length <= maxBytes; count++)
        {
            if (!_clients.TryPropose(waiting[count].RequestId, isTermBound))
                continue;
            _batch.Add(waiting[count]);
            _batchData.Add(waiting[count].Data);
            (bytes, lastId) = (bytes + waiting[count].Data.Length, waiting[count].RequestId);
        }
        if (_batch.Count == 0)
            return count;
        if (_raft.Propose(CollectionsMarshal.AsSpan(_batchData)) is not null)
        {
            foreach (Proposal rejected in waiting[..count])
                _clients.TakeBack(rejected.RequestId);
            return 0;
        }
        _window.Took(bytes, lastId);
        _forwarded.Took(_batch);
        return count;
    }

    private void HandOut(in Ready ready)
    {
        if (_view.IsLeader)
            FailPoint.Reach("raftBeforeLeaderSend");
        _removals.Begin();
        foreach (Message message in ready.Messages)
        {
            if (_removals.Pass(message) is { } passing)
                Send(passing);
        }
        _removals.End();
        _view.Update(_raft.BasicStatus());
        foreach (ReadState state in ready.ReadStates)
        {
            _trace.ReadIndexKnown(state, _raft.BasicStatus().AppliedIndex);
            _barrier.IndexKnown(state);
        }
        FailPoint.Reach("raftBeforeAdvance");
    }

    private void Send(Message message)
    {
        if (message.To == RaftIds.AppendThread)
        {
            _logInbox.NoteMessage();
            message = _soleCommit.Raise(message);
        }
        if (message.To == RaftIds.AppendThread && _backlog.IsDurable(message))
        {
            if (message.Term != 0)
                _logInbox.Commits.Add(message);
            Remember(message);
            Deliver(message.Responses);
        }
        else if (message.To == RaftIds.AppendThread)
        {
            _backlog.Saving(message);
            _vitals.Saving();
            _logInbox.Appends.Add(message);
        }
        else if (message.To == RaftIds.ApplyThread)
        {
            ulong last = message.Entries[^1].Index;
            Invariant.Holds(last <= _raft.BasicStatus().HardState.Commit, $"entry {last} is to be applied before it is committed");
            Invariant.Holds(
                last <= Math.Max(_storage.LastIndex, _backlog.LastIndex), $"entry {last} is to be applied before it goes to the log");
            _backlog.Applying();
            _applyInbox.Committed.Add(message);
        }
        else
        {
            SendToPeer(message switch
            {
                { Type: MessageType.Prop } when message.ForwardingTerm() is null =>
                    _forwarded.AddKey(message).WithForwardingTerm(_raft.BasicStatus().HardState.Term),
                { Type: MessageType.TimeoutNow } => _transfers.Mark(message),
                _ => message,
            });
        }
    }

    private void SendToPeer(Message message)
    {
        _trace.Sent(message);
        _peers.Add(message);
    }

    /// <summary>Adds a saved snapshot, hard state and entries to the in-memory log, from which raft reads them back.</summary>
    private void Remember(Message append)
    {
        if (append.Snapshot is { IsEmpty: false } snapshot)
        {
            FailPoint.Reach("raftBeforeApplySnap");
            _storage.ApplySnapshot(snapshot with { Data = default }); // The data would stay in memory until the next snapshot.
            FailPoint.Reach("raftAfterApplySnap");
        }
        if (append.Term != 0 || append.Vote != 0 || append.Commit != 0)
            _storage.SetHardState(new HardState(append.Term, append.Vote, append.Commit));
        if (append.Entries.Count > 0)
        {
            _appended.Clear();
            _appended.AddRange(append.Entries);
            _storage.Append(CollectionsMarshal.AsSpan(_appended));
        }
    }

    private void Deliver(IReadOnlyList<Message> responses)
    {
        foreach (Message response in responses)
        {
            if (response.To == _memberId)
                _raft.Step(response);
            else
                SendToPeer(response);
        }
    }
}
