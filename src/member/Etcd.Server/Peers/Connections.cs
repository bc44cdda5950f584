using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>How well this member is connected to the others right now.</summary>
internal sealed class Connections(ulong memberId, Cluster cluster, IPeerNetwork network)
{
    /// <summary>Whether the member (or this one itself) has answered for at least that long.</summary>
    public bool IsConnected(ulong id, TimeSpan atLeast) => id == memberId || network.ConnectedFor(id) >= atLeast;

    /// <summary>Voters, this member included, that have answered for at least that long.</summary>
    public int CountVoters(TimeSpan atLeast) => cluster.Current.Voters.Count(voter => IsConnected(voter.Id, atLeast));

    /// <summary>Whether a majority of the voters has answered for at least that long.</summary>
    public bool HasQuorum(TimeSpan atLeast) => CountVoters(atLeast) >= cluster.Current.Quorum;

    /// <summary>Other members that answer now.</summary>
    public int CountActivePeers() => cluster.Current.Members.Count(member => member.Id != memberId && network.ConnectedFor(member.Id) is not null);

    /// <summary>The other voters that respond, the longest connected first.</summary>
    public IEnumerable<ulong> ConnectedVoters() => cluster.Current.Voters.Select(static voter => voter.Id)
        .Where(id => id != memberId && IsConnected(id, TimeSpan.Zero)).OrderByDescending(network.ConnectedFor);
}
