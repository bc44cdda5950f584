using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Membership;

/// <summary>Hands leadership over: when a client asks for it, and when the member stops.</summary>
internal sealed class LeadershipCalls(ulong memberId, Cluster cluster, RaftView view, LoopInbox inbox, Connections connections, MemberOptions options, TimeProvider clock, Logger log)
{
    /// <summary>Returns when <paramref name="target"/> leads.</summary>
    /// <exception cref="EtcdException">This member does not lead, the target cannot, or it took too long.</exception>
    public ValueTask MoveAsync(ulong target, CancellationToken cancellationToken) => MoveAsync(target, static () => true, cancellationToken);

    /// <param name="isWorthWaiting">Asked now and then: false ends the wait.</param>
    private async ValueTask MoveAsync(ulong target, Func<bool> isWorthWaiting, CancellationToken cancellationToken)
    {
        if (!view.IsLeader)
            throw new EtcdException(EtcdError.NotLeader);
        if (cluster.Current.Find(target) is null or { IsLearner: true })
            throw new EtcdException(EtcdError.BadLeaderTransferee);
        log.Info("leadership transfer starting", LogField.Hex("local-member-id", memberId), LogField.Hex("transferee-member-id", target));
        inbox.Tell(new LoopEvent.TransferLeader(target));
        long started = clock.GetTimestamp();
        while (view.LeaderId != target)
        {
            if (clock.GetElapsedTime(started) > options.RequestTimeout || !isWorthWaiting())
                throw new EtcdException(EtcdError.LeaderTransferTimeout);
            await Task.Delay(options.HeartbeatInterval, clock, cancellationToken);
        }
        log.Info("leadership transfer finished", LogField.Hex("local-member-id", memberId), LogField.Hex("transferee-member-id", target));
    }

    /// <summary>Before a stop: gives leadership to the voter that has answered for the longest time, if there is one.</summary>
    public async ValueTask ResignAsync()
    {
        if (!view.IsLeader || view.IsSoleVoter)
            return;
        long started = clock.GetTimestamp();
        // When all members stop at once, one successor after the other goes away: then there is nobody to wait for.
        while (view.IsLeader && clock.GetElapsedTime(started) < options.RequestTimeout)
        {
            if (connections.LongestConnectedVoter() is not { } successor)
            {
                log.Warn("leadership transfer failed: no voter is connected", LogField.Hex("local-member-id", memberId));
                return;
            }
            try
            {
                await MoveAsync(successor, () => connections.IsConnected(successor, TimeSpan.Zero), CancellationToken.None);
                return;
            }
            catch (EtcdException refusal)
            {
                log.Warn("leadership transfer failed", LogField.Hex("local-member-id", memberId), LogField.Hex("transferee-member-id", successor), ("error", refusal.Error.Message));
            }
        }
    }
}
