using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>What the member loop lets everybody see of raft: plain numbers, written by the loop (one of them by the apply loop), read from any thread.</summary>
internal sealed class RaftView(TimeProvider clock)
{
    private ulong _term;
    private ulong _leaderId;
    private ulong _committedIndex;
    private ulong _lastLeaderId;
    private ulong _appliedLeaderTerm;
    private ulong _operatorsTerm;
    private long _leaderElectedAt = long.MinValue;
    private long _leaderLostAt = long.MinValue;
    private volatile bool _isLeader;
    private volatile bool _soleVoter;
    private volatile bool _readsNeedNoQuorum;

    // Of the member loop alone. The second: the cluster has had no other member, not even a learner, since this term began.
    private bool _isAlone, _isAloneInTerm;

    /// <summary>Raised on the member loop when the leader or this member's role changed: old leader, new leader.</summary>
    public event Action<ulong, ulong>? LeaderChanged;

    /// <summary>Raised on the member loop when the new leader is not the last known one.</summary>
    public event Action? LeaderReplaced;

    /// <summary>Raised on the member loop, with the term, when this member leads and has applied everything decided before.
    /// May repeat.</summary>
    public event Action<ulong>? TookOver;

    /// <summary>Raised on the member loop when a member responds to a heartbeat: its id and its term.</summary>
    public event Action<ulong, ulong>? HeartbeatAnswered;

    public ulong Term => Volatile.Read(ref _term);

    public ulong LeaderId => Volatile.Read(ref _leaderId);

    public ulong CommittedIndex => Volatile.Read(ref _committedIndex);

    public bool IsLeader => _isLeader;

    /// <summary>Whether <c>move-leader</c> has made this member the leader of the present term.</summary>
    public bool IsOperatorsChoice => Volatile.Read(ref _operatorsTerm) == Term;

    public void NoteOperatorsChoice(ulong term) => Volatile.Write(ref _operatorsTerm, term);

    /// <summary>Member loop.</summary>
    public void NoteHeartbeatResponse(Message response) => HeartbeatAnswered?.Invoke(response.From, response.Term);

    /// <summary>Whether there is a leader, or there was one less than <paramref name="grace"/> ago.</summary>
    public bool HadLeaderWithin(TimeSpan grace)
    {
        if (LeaderId != RaftIds.None)
            return true;
        long lostAt = Volatile.Read(ref _leaderLostAt);
        return lostAt != long.MinValue && clock.GetElapsedTime(lostAt) < grace;
    }

    /// <inheritdoc cref="IMember.TimeWithoutLeader"/>
    public TimeSpan? TimeWithoutLeader => LeaderId != RaftIds.None ? TimeSpan.Zero
        : Volatile.Read(ref _leaderLostAt) is var lostAt and not long.MinValue ? clock.GetElapsedTime(lostAt) : null;

    /// <summary>This member leads and has applied everything that was decided before: it knows its cluster.</summary>
    public bool LeadsUpToDate => _isLeader && Volatile.Read(ref _appliedLeaderTerm) == Term;

    /// <summary>This member alone decides.</summary>
    public bool IsSoleVoter => _soleVoter;

    /// <summary>This member leads, has been the only member for its whole term, and has applied an entry of that term. Whatever any client
    /// was ever told is applied here already, so a local read is linearizable without asking raft.</summary>
    /// <remarks>Any other member that gets this term's entries may apply them first, and acknowledge a write: a learner right after its
    /// promotion, or a member right after its removal.</remarks>
    public bool ReadsNeedNoQuorum
    {
        get
        {
            bool needNone = _readsNeedNoQuorum;
            Planted.Bug("StaleReadAfterStart", ref needNone, needNone || _soleVoter);
            Planted.Bug("LeaderReadsWithoutQuorum", ref needNone, needNone || _isLeader);
            Planted.Bug("ReadsAloneDuringPromotion", ref needNone, needNone || (_soleVoter && LeadsUpToDate));
            return needNone;
        }
    }

    public void SetVoters(ulong memberId, ConfState config)
    {
        _soleVoter = config.Voters.Count == 1 && config.Voters[0] == memberId && config.VotersOutgoing.Count == 0;
        _isAlone = _soleVoter && config.Learners.Count == 0;
        if (!_isAlone)
            _readsNeedNoQuorum = _isAloneInTerm = false;
    }

    public void Update(in BasicStatus status)
    {
        Invariant.Holds(
            status.HardState.Term >= _term && status.HardState.Commit >= _committedIndex,
            $"raft goes back from term {_term} and commit {_committedIndex} to {status.HardState}");
        Invariant.Holds(status.AppliedIndex <= status.HardState.Commit, $"entry {status.AppliedIndex} is applied, but {status.HardState}");
        ulong before = _leaderId;
        bool wasLeader = _isLeader;
        if (before != RaftIds.None && status.SoftState.LeaderId == RaftIds.None)
            Volatile.Write(ref _leaderLostAt, clock.GetTimestamp());
        _isLeader = status.SoftState.Role == RaftRole.Leader;
        if (!_isLeader || status.HardState.Term != _term)
            _readsNeedNoQuorum = false;
        if (status.HardState.Term != _term)
            _isAloneInTerm = _isAlone;
        Volatile.Write(ref _term, status.HardState.Term);
        Volatile.Write(ref _committedIndex, status.HardState.Commit);
        Volatile.Write(ref _leaderId, status.SoftState.LeaderId);
        NoteLeader(status.SoftState.LeaderId);
        if (before != status.SoftState.LeaderId || wasLeader != _isLeader)
            LeaderChanged?.Invoke(before, status.SoftState.LeaderId);
    }

    /// <summary>The empty entry of this term's leader is applied here, so everything acknowledged before is, too.</summary>
    public void LeaderEntryApplied(ulong term)
    {
        if (_isLeader && term == _term)
            TookOver?.Invoke(term);
    }

    /// <summary>Readers see everything up to an entry of this term.</summary>
    public void NotePublished(ulong term) => _readsNeedNoQuorum = _isAloneInTerm && _isLeader && term == _term;

    /// <summary>As <see cref="LeaderEntryApplied"/>, said by the apply loop itself, before the member loop hears of it.</summary>
    public void NoteAppliedTerm(ulong term) => Volatile.Write(ref _appliedLeaderTerm, term);

    /// <summary>When the present leader was first heard of (<see cref="TimeProvider.GetTimestamp"/>); the smallest number before the first.</summary>
    public long LeaderElectedAt => Volatile.Read(ref _leaderElectedAt);

    /// <summary>The same moment on the wall clock; year 1 before the first.</summary>
    public DateTimeOffset LeaderSince => LeaderElectedAt == long.MinValue ? DateTimeOffset.MinValue : clock.GetUtcNow() - clock.GetElapsedTime(LeaderElectedAt);

    private void NoteLeader(ulong leaderId)
    {
        if (leaderId == 0 || leaderId == _lastLeaderId)
            return;
        bool isFirst = _lastLeaderId == 0;
        _lastLeaderId = leaderId;
        Volatile.Write(ref _leaderElectedAt, clock.GetTimestamp());
        if (!isFirst)
            LeaderReplaced?.Invoke();
    }
}
