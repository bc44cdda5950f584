using Etcd.Protocol.Errors;
using Etcd.Server.Loop;
using Etcd.Server.Peers;

namespace Etcd.Server.Proposals;

/// <summary>Why a request got no answer in time, as far as this member can tell (docs/formats/peer.md#proposals-and-timeouts).</summary>
internal sealed class TimeoutReasons(ulong memberId, RaftView view, Connections connections, MemberOptions options, TimeProvider clock)
{
    /// <param name="startedAt">When the request began (<see cref="TimeProvider.GetTimestamp"/>).</param>
    public EtcdError Of(long startedAt)
    {
        long elected = view.LeaderElectedAt;
        long lost = elected == long.MinValue ? elected : elected - (long)(2 * options.ElectionTimeout.TotalSeconds * clock.TimestampFrequency);
        if (startedAt > lost && startedAt < elected)
            return EtcdError.TimeoutDueToLeaderFail;
        TimeSpan since = clock.GetElapsedTime(startedAt);
        ulong leader = view.LeaderId;
        if (leader == 0)
            return EtcdError.Timeout;
        bool isConnected = leader == memberId ? connections.HasQuorum(since) : connections.IsConnected(leader, since);
        return isConnected ? EtcdError.Timeout : EtcdError.TimeoutDueToConnectionLost;
    }
}
