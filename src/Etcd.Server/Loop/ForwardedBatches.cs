using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>The batches of writes that this follower has forwarded, and whose clients wait. It repeats them when the connection to the
/// leader breaks. Member loop.</summary>
/// <remarks>The leader's <see cref="TakenBatches"/> lets only one copy into the log.</remarks>
/// <param name="ticksToKeep">After which a batch is no longer repeated.</param>
internal sealed class ForwardedBatches(RaftNode raft, ProposalTable clients, int ticksToKeep)
{
    /// <summary>A network that drops messages because it is overloaded must not get ever more of them.</summary>
    private const int MostRepeats = 3;

    private readonly Queue<Batch> _unsent = new(), _sent = new();
    private long _tick;
    private bool _isRepeatDue;

    /// <summary>Raft has taken these proposals, to append or to forward them.</summary>
    public void Took(List<Proposal> proposals)
    {
        if (raft.BasicStatus() is { SoftState.Role: RaftRole.Follower } status)
            _unsent.Enqueue(new Batch([.. proposals], status.HardState.Term, _tick));
    }

    /// <summary>Gives a Prop message the key of its batch. Raft hands them out in the order in which it took them.</summary>
    public Message AddKey(Message proposal)
    {
        if (!_unsent.TryPeek(out Batch? batch) || !batch.Proposals[0].Data.Equals(proposal.Entries[0].Data))
            return proposal;
        DropFinished();
        _sent.Enqueue(_unsent.Dequeue());
        return proposal.WithBatchKey(batch.Key);
    }

    /// <summary>A message to that member may have been lost.</summary>
    public void Unreachable(ulong memberId) => _isRepeatDue |= memberId == raft.BasicStatus().SoftState.LeaderId;

    /// <returns>The messages to send again. Waiting for a tick lets the responses to most batches arrive first.</returns>
    public IReadOnlyList<Message> Tick()
    {
        _tick++;
        DropFinished();
        BasicStatus status = raft.BasicStatus();
        if (!_isRepeatDue || status.SoftState.LeaderId == RaftIds.None)
            return [];
        _isRepeatDue = false;
        List<Message> repeats = [];
        foreach (Batch batch in _sent.Where(batch => batch.Term == status.HardState.Term && batch.Repeats < MostRepeats))
        {
            batch.Repeats++;
            // A write whose client has got an error must not happen later for having been repeated.
            Entry[] entries = [.. batch.Proposals.Where(IsWaiting).Select(static write => new Entry(0, 0, EntryType.Normal, write.Data))];
            if (entries.Length > 0)
                repeats.Add(ForwardedProposal.Repeat(status.Id, status.SoftState.LeaderId, batch.Term, batch.Key, entries));
        }
        return repeats;
    }

    private bool IsWaiting(Proposal write) => clients.IsWaiting(write.RequestId);

    private void DropFinished()
    {
        while (_sent.TryPeek(out Batch? oldest) && (_tick - oldest.Tick > ticksToKeep || !IsAnyWaiting(oldest)))
            _sent.Dequeue();
    }

    private bool IsAnyWaiting(Batch batch)
    {
        foreach (Proposal write in batch.Proposals)
        {
            if (IsWaiting(write))
                return true;
        }
        return false;
    }

    private sealed record Batch(Proposal[] Proposals, ulong Term, long Tick)
    {
        public ulong Key => Proposals[0].RequestId;

        public int Repeats { get; set; }
    }
}
