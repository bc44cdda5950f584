using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>The batches of writes that this follower has forwarded, and whose clients wait. It repeats them when the connection to the
/// leader breaks. Member loop.</summary>
/// <remarks>The leader's <see cref="TakenBatches"/> lets only one copy into the log.</remarks>
internal sealed class ForwardedBatches(RaftNode raft, ProposalTable clients, bool isOn)
{
    /// <summary>The pause between repeats doubles from one tick on, because the network may be overloaded.</summary>
    private const int MostRepeats = 7;

    private readonly Queue<Batch> _unsent = new(), _sent = new();
    private long _tick;

    // The member that the last batch went to, and how often a message to such a member may have been lost.
    private ulong _leaderId;
    private long _losses;

    /// <summary>Raft has taken these proposals, to append or to forward them.</summary>
    public void Took(List<Proposal> proposals)
    {
        if (isOn && raft.BasicStatus() is { SoftState.Role: RaftRole.Follower } status)
            _unsent.Enqueue(new Batch([.. proposals], status.HardState.Term) { LossesAtSending = _losses });
    }

    /// <summary>Gives a Prop message the key of its batch. Raft hands them out in the order in which it took them.</summary>
    public Message AddKey(Message proposal)
    {
        if (!_unsent.TryPeek(out Batch? batch) || !batch.Proposals[0].Data.Equals(proposal.Entries[0].Data))
            return proposal;
        while (_sent.TryPeek(out Batch? oldest) && !IsAnyWaiting(oldest))
            _sent.Dequeue();
        _leaderId = proposal.To;
        _sent.Enqueue(_unsent.Dequeue());
        return proposal.WithBatchKey(batch.Key);
    }

    /// <summary>A message to that member may have been lost.</summary>
    public void Unreachable(ulong memberId)
    {
        if (memberId == _leaderId)
            _losses++;
    }

    /// <returns>The messages to send again. Waiting for a tick lets the responses to most batches arrive first.</returns>
    public IReadOnlyList<Message> Tick()
    {
        _tick++;
        BasicStatus status = raft.BasicStatus();
        List<Message> repeats = [];
        for (int left = _sent.Count; left > 0; left--)
        {
            Batch batch = _sent.Dequeue();
            if (batch.Term != status.HardState.Term || batch.Repeats == MostRepeats || !IsAnyWaiting(batch))
                continue;
            _sent.Enqueue(batch);
            if (batch.LossesAtSending == _losses || _tick < batch.NextTick || status.SoftState.LeaderId == RaftIds.None)
                continue;
            (batch.LossesAtSending, batch.NextTick) = (_losses, _tick + (1 << batch.Repeats++));
            // A write whose client has got an error must not happen later for having been repeated.
            Entry[] entries = [.. batch.Proposals.Where(IsWaiting).Select(static write => new Entry(0, 0, EntryType.Normal, write.Data))];
            if (entries.Length > 0)
                repeats.Add(ForwardedProposal.Repeat(status.Id, status.SoftState.LeaderId, batch.Term, batch.Key, entries));
        }
        return repeats;
    }

    private bool IsWaiting(Proposal write) => clients.IsWaiting(write.RequestId);

    private bool IsAnyWaiting(Batch batch)
    {
        foreach (Proposal write in batch.Proposals)
        {
            if (IsWaiting(write))
                return true;
        }
        return false;
    }

    private sealed record Batch(Proposal[] Proposals, ulong Term)
    {
        public ulong Key => Proposals[0].RequestId;

        public int Repeats { get; set; }

        public long LossesAtSending { get; set; }

        public long NextTick { get; set; }
    }
}
