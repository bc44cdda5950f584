using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Snapshots;
using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>The way of raft's messages out of this member. Member loop.</summary>
internal sealed class PeerSender(Cluster cluster, IPeerNetwork network, SnapshotSender snapshots, AppendTraffic traffic, HeartbeatPace heartbeats, IMemberObserver observer)
{
    /// <summary>Sends to another member. A Snap message only says that one is wanted.</summary>
    public void Send(Message message)
    {
        if (message.To == RaftIds.None || cluster.Current.IsRemoved(message.To))
            return;
        traffic.CountSent(message);
        if (message.Type == MessageType.Snap)
            snapshots.Send(message);
        else if (message.Type == MessageType.App && message.Entries.Count > 0)
            network.Send(message with { Entries = message.Entries.ToArray() }); // A queued slice would keep raft's whole array alive.
        else
            network.Send(message);
        if (message.Type == MessageType.Heartbeat && heartbeats.IsLate(message.To))
            observer.Happened(MemberEvent.LateHeartbeat, times: 1);
    }
}
