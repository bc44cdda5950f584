using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Peers;

namespace Etcd.Server.Loop;

/// <summary>Gives raft the proposals that other members forward to the leader.</summary>
/// <remarks>Raft drops them during a transfer of leadership. If the transfer fails the term stays, and their senders could never prove the
/// loss. So they are held until it is over, and count against the inbox's bound meanwhile.</remarks>
/// <param name="ticksToHold">After which their clients may have given up.</param>
internal sealed class ReceivedProposals(
    RaftNode raft, LoopInbox inbox, ProposalWindow window, WaitingConfChanges confChanges, int ticksToHold)
{
    private readonly Queue<(Message Message, long Tick)> _held = new();
    private readonly TakenBatches _taken = new(Limit.Of(16_384, least: 4));
    private long _tick;

    public void Add(Message message)
    {
        _held.Enqueue((message, _tick));
        Propose();
    }

    /// <summary>Passes on those that raft can take.</summary>
    public void Propose()
    {
        while (_held.Count > 0 && raft.TakesProposals)
            Step(Dequeue());
    }

    public void Tick()
    {
        _tick++;
        while (_held.Count > 0 && _tick - _held.Peek().Tick > ticksToHold)
            Dequeue();
    }

    private Message Dequeue()
    {
        Message message = _held.Dequeue().Message;
        inbox.Took(message);
        return message;
    }

    private void Step(Message message)
    {
        BasicStatus status = raft.BasicStatus();
        (ulong term, bool leads) = (status.HardState.Term, status.SoftState.Role == RaftRole.Leader);
        // Its sender relies on this, and may have proposed it again.
        if (message.ForwardingTerm() is { } sentIn && (sentIn != term || !leads))
            return;
        if (raft.HasUnappliedConfChange && message.Entries.Any(static entry => entry.Type != EntryType.Normal))
        {
            confChanges.Add(message, term);
        }
        else if (!leads || (window.TakesForwarded && _taken.TryTake(message, term)))
        {
            raft.Step(message);
            window.Took(message.PayloadBytes(), lastRequestId: 0);
        }
    }
}
