using Etcd.Foundation.Logging;
using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>Keeps the network's peers equal to the cluster's members. Apply thread, and before it starts.</summary>
internal sealed class PeerRoster(ulong memberId, ulong clusterId, IPeerNetwork network, Logger log)
{
    private readonly Dictionary<ulong, IReadOnlyList<string>> _peers = [];
    private readonly List<ulong> _expected = [];

    /// <summary>Connects to the members of the cluster that this one joins, before its log lists them. Streams that this member dials carry the
    /// leader's entries also where the leader cannot dial this member.</summary>
    public void Expect(IEnumerable<StoredMember> members)
    {
        foreach (StoredMember member in members)
        {
            _expected.Add(member.Id);
            network.AddPeer(member.Id, member.PeerUrls);
        }
    }

    /// <summary>Connects to new members, forgets removed ones, and follows changed addresses.</summary>
    public void Follow(ClusterView view)
    {
        foreach (ulong gone in _expected.Where(view.IsRemoved))
            network.RemovePeer(gone);
        _expected.RemoveAll(view.IsRemoved);
        foreach (ulong gone in _peers.Keys.Where(id => view.Find(id) is null).ToArray())
        {
            _peers.Remove(gone);
            network.RemovePeer(gone);
            LogChange("removed member", "removed", gone, []);
        }
        foreach (StoredMember member in view.Members)
        {
            if (member.Id == memberId || member.PeerUrls.Count == 0)
                continue;
            if (!_peers.TryGetValue(member.Id, out IReadOnlyList<string>? known))
            {
                network.AddPeer(member.Id, member.PeerUrls);
                // An expected member's URLs may have changed since, and a snapshot skips the entry that says so.
                if (_expected.Remove(member.Id) && view.Find(memberId) is not null)
                    network.UpdatePeer(member.Id, member.PeerUrls);
                LogChange("added member", "added", member.Id, member.PeerUrls);
            }
            else if (!known.SequenceEqual(member.PeerUrls))
            {
                network.UpdatePeer(member.Id, member.PeerUrls);
                LogChange("updated member", "updated", member.Id, member.PeerUrls);
            }
            _peers[member.Id] = member.PeerUrls;
        }
    }

    /// <summary>As etcd names the fields: <c>added-peer-id</c>, <c>added-peer-peer-urls</c>.</summary>
    private void LogChange(string message, string change, ulong id, IReadOnlyList<string> peerUrls) => log.Info(
        message,
        LogField.Hex("cluster-id", clusterId), LogField.Hex("local-member-id", memberId), LogField.Hex($"{change}-peer-id", id), ($"{change}-peer-peer-urls", peerUrls));
}
