using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Transfers leadership away from a leader whose disk is stuck, if other members have shown that theirs are not. Such a leader still
/// sends heartbeats, so nobody would replace it.</summary>
/// <remarks>All voters write the same entries, and the leader sees when each is done. A voter's lag is the age, in ticks, of the oldest entry
/// that it has not written. A voter is fast if its lag has stayed within a fifth of an election timeout for ten of them. The leader transfers
/// when its own lag is three times that, and a quorum without it is fast; when all disks are slow, it stays. Its successor is told why it
/// leads, and does not transfer for a minute.</remarks>
internal sealed class SlowDiskTransfer(RaftNode raft, MemberOptions options, Logger log)
{
    // In election timeouts.
    private const int EvidenceTimeouts = 10, RetryTimeouts = 10, SuccessorTimeouts = 60;

    private static readonly byte[] s_reason = "slow-disk"u8.ToArray();

    private readonly int _fastTicks = Math.Max(2, options.ElectionTicks / 5);

    // The last index at each of the last ticks of this term, oldest first; at most SlowTicks.
    private readonly Queue<ulong> _lastIndexes = new();
    private readonly Dictionary<ulong, long> _slowAtTick = [];
    private ulong _term;
    private ulong _successor;
    private long _tick;
    private long _quietUntilTick;

    // Equal disks differ by a factor of two, since an entry may wait for the sync before its own; and each lag may be off by a tick.
    private int SlowTicks => 3 * _fastTicks + 1;

    /// <param name="lastIndex">Of raft's log, with the entries that are not on disk yet.</param>
    public void Tick(ulong lastIndex)
    {
        _tick++;
        BasicStatus basic = raft.BasicStatus();
        if (!options.TransfersLeadershipOnSlowDisk || basic.SoftState.Role != RaftRole.Leader)
            return;
        if (basic.HardState.Term != _term)
        {
            (_term, _successor) = (basic.HardState.Term, RaftIds.None);
            _lastIndexes.Clear();
            _slowAtTick.Clear();
        }
        _lastIndexes.Enqueue(lastIndex);
        if (_lastIndexes.Count > SlowTicks)
            _lastIndexes.Dequeue();
        MemberProgress[] voters = [.. raft.Status().Progress.Where(static member => !member.IsLearner)];
        foreach (MemberProgress voter in voters.Where(voter => LagOf(voter) > _fastTicks))
            _slowAtTick[voter.Id] = _tick;
        if (_tick >= _quietUntilTick && voters.Any(voter => voter.Id == basic.Id && LagOf(voter) >= SlowTicks))
            Consider(voters, basic.Id);
    }

    /// <summary>Adds the reason to the order to take over. Go's etcd ignores it.</summary>
    public Message Explain(Message timeoutNow) => timeoutNow.To == _successor ? timeoutNow with { Context = s_reason } : timeoutNow;

    /// <summary>Another member orders this one to take over.</summary>
    public void Ordered(Message timeoutNow)
    {
        bool backsOff = timeoutNow.Context.Span.SequenceEqual(s_reason);
        Planted.Bug("TransferWithoutEvidence", ref backsOff, wrong: false);
        if (backsOff)
            _quietUntilTick = _tick + (long)SuccessorTimeouts * options.ElectionTicks;
    }

    private void Consider(MemberProgress[] voters, ulong self)
    {
        MemberProgress[] fast = [.. voters.Where(IsFast)];
        Planted.Bug("TransferWithoutEvidence", ref fast, [.. voters.Where(voter => voter.Id != self)]);
        // The election cannot count on this member's vote, which would wait for its disk.
        if (fast.Length <= voters.Length / 2)
            return;
        _successor = fast.MaxBy(static voter => voter.MatchIndex).Id;
        _quietUntilTick = _tick + (long)RetryTimeouts * options.ElectionTicks;
        log.Warn(
            "transferring leadership: this member's disk is much slower than those of the others",
            LogField.Hex("local-member-id", self), ("path", options.LogDirectory), ("stalled-for", SlowTicks * options.HeartbeatInterval),
            LogField.Hex("transferee-member-id", _successor));
        raft.TransferLeader(_successor);
    }

    private bool IsFast(MemberProgress voter) =>
        !_slowAtTick.TryGetValue(voter.Id, out long tick) || _tick - tick > (long)EvidenceTimeouts * options.ElectionTicks;

    private int LagOf(MemberProgress voter) => _lastIndexes.Count(index => index > voter.MatchIndex);
}
