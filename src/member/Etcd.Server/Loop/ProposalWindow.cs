using Etcd.Raft;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>How many bytes of proposals raft may get now; the others wait with their clients.</summary>
/// <remarks>A leader can only drop a forwarded proposal that it has no room for, and its client then waits for the timeout. So each
/// follower keeps within a window, and the leader keeps room for all windows.</remarks>
/// <param name="ticksToKeep">After which a forwarded batch no longer counts: it may have been lost.</param>
internal sealed class ProposalWindow(RaftNode raft, LogBacklog backlog, ProposalTable clients, LogLimits limits, int ticksToKeep)
{
    private readonly Queue<Forwarded> _forwarded = new();
    private long _forwardedBytes;
    private long _enteringBytes; // In raft's log since the last step ended, so not in the backlog yet.
    private long _tick;

    /// <summary>Whether this leader has room for what another member forwards.</summary>
    public bool TakesForwarded => UnappliedBytes <= limits.UnappliedBytes;

    private long UnappliedBytes => backlog.Bytes + backlog.MessageBytes + _enteringBytes;

    /// <summary>The largest batch that may go now; less than <paramref name="firstBytes"/> if none may.</summary>
    /// <param name="firstBytes">Of the proposal whose turn it is.</param>
    public long RoomFor(int firstBytes)
    {
        BasicStatus status = raft.BasicStatus();
        if (status.SoftState.Role == RaftRole.Leader)
            return limits.OwnProposalBytes - UnappliedBytes is > 0 and var room ? Math.Max(room, firstBytes) : -1;
        while (_forwarded.TryPeek(out Forwarded oldest) && IsOver(oldest, status.HardState.Term))
            _forwardedBytes -= _forwarded.Dequeue().Bytes;
        return _forwarded.Count == 0 ? Math.Max(limits.ForwardedBytes, firstBytes) : limits.ForwardedBytes - _forwardedBytes;
    }

    /// <summary>Raft took a batch of proposals, to append or to forward.</summary>
    /// <param name="lastRequestId">Of a client of this member; 0 for a batch of another member.</param>
    public void Took(long bytes, ulong lastRequestId)
    {
        BasicStatus status = raft.BasicStatus();
        if (status.SoftState.Role == RaftRole.Leader)
        {
            _enteringBytes += bytes;
        }
        else if (lastRequestId != 0)
        {
            _forwarded.Enqueue(new Forwarded(lastRequestId, bytes, status.HardState.Term, _tick));
            _forwardedBytes += bytes;
        }
    }

    /// <summary>Raft has handed out all its entries.</summary>
    public void StepEnded() => _enteringBytes = 0;

    public void Tick() => _tick++;

    private bool IsOver(in Forwarded batch, ulong term) =>
        batch.Term != term || _tick - batch.Tick > ticksToKeep || !clients.IsWaiting(batch.LastRequestId);

    private readonly record struct Forwarded(ulong LastRequestId, long Bytes, ulong Term, long Tick);
}
