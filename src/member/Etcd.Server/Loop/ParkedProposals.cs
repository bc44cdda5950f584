using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>Proposals that wait for a leader, in their order. Each leaves when raft takes it or when its client has been answered.</summary>
internal sealed class ParkedProposals(ProposalTable clients)
{
    private readonly List<Proposal> _parked = [];

    public int Count => _parked.Count;

    /// <summary>The one whose turn is next; only if there is one.</summary>
    public Proposal First => _parked[0];

    public void Add(ReadOnlySpan<Proposal> proposals) => _parked.AddRange(proposals);

    public void AddFirst(List<Proposal> older) => _parked.InsertRange(0, older);

    /// <summary>Everything parked, then <paramref name="newer"/>; nothing is parked afterwards.</summary>
    public List<Proposal> TakeBefore(List<Proposal> newer)
    {
        List<Proposal> all = [.. _parked, .. newer];
        _parked.Clear();
        return all;
    }

    /// <summary>Forgets the proposals whose clients no longer wait. Only saves memory: such a proposal is never made in any case.</summary>
    public void Prune() => _parked.RemoveAll(proposal => !clients.IsWaiting(proposal.RequestId));
}
