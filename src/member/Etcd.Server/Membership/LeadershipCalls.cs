using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server.Choosing;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Server.Workers;
using Etcd.Store.Membership;

namespace Etcd.Server.Membership;

/// <summary>Hands leadership over: when a client asks for it, and before the leader stops or is removed.</summary>
/// <param name="rankVoters">Gives those that would lead well, the best first.</param>
internal sealed class LeadershipCalls(
    ulong memberId, Cluster cluster, RaftView view, LoopInbox inbox, Connections connections, Func<Task<IReadOnlyList<ulong>>> rankVoters,
    Func<CancellationToken, Task<RaftStatus>> askStatus, MemberOptions options, TimeProvider clock, Logger log)
{
    /// <summary>Raft gives a transfer up after an election timeout. The rest is for the writes that it has held up.</summary>
    private TimeSpan AttemptTime => options.ElectionTimeout + 2 * options.HeartbeatInterval;

    private LogField Local => LogField.Hex("local-member-id", memberId);

    public bool Leads => view.IsLeader;

    /// <summary>Returns when <paramref name="target"/> leads.</summary>
    /// <exception cref="EtcdException">This member does not lead, the target cannot, or it took too long.</exception>
    public async ValueTask MoveAsync(ulong target, CancellationToken cancellationToken)
    {
        if (!view.IsLeader)
            throw new EtcdException(EtcdError.NotLeader);
        if (cluster.Current.Find(target) is null or { IsLearner: true })
            throw new EtcdException(EtcdError.BadLeaderTransferee);
        // A target with a slow disk may still win after raft has given up. One that is down cannot.
        bool IsWorthWaiting(TimeSpan waited) => waited < AttemptTime || connections.IsConnected(target, TimeSpan.Zero);
        if (!await TryTransferAsync(new(target, IsByOperator: true), IsWorthWaiting, cancellationToken))
            throw new EtcdException(EtcdError.LeaderTransferTimeout);
    }

    /// <summary>Gives leadership to another voter, if this member has it. Each voter is tried once: first those that
    /// <see cref="LeaderRule"/> would choose, then the others, the most up-to-date first.</summary>
    public async ValueTask ResignAsync()
    {
        long started = clock.GetTimestamp();
        ulong commitIndex = view.CommittedIndex;
        IReadOnlyList<ulong> preferred = view.IsLeader && connections.ConnectedVoters().Count() > 1 ? await rankVoters() : [];
        for (HashSet<ulong> tried = []; view.IsLeader && !view.IsSoleVoter && clock.GetElapsedTime(started) < options.RequestTimeout;)
        {
            IReadOnlyList<MemberProgress> progress = await ReadProgressAsync();
            ulong[] connected = [.. connections.ConnectedVoters()];
            if (connected.Length == 0)
                log.Warn("leadership transfer failed: no voter is connected", Local);
            ulong MatchOf(ulong id) => progress.FirstOrDefault(voter => voter.Id == id).MatchIndex;
            ulong successor = preferred.Where(id => MatchOf(id) >= commitIndex).Intersect(connected)
                .Concat(connected.OrderByDescending(MatchOf)).Except(tried).FirstOrDefault();
            if (successor == RaftIds.None || !view.IsLeader)
                return;
            tried.Add(successor);
            await ReplaceLeaderAsync(memberId, successor);
        }
    }

    /// <summary>Tries once to give leadership to that voter, if this member has it.</summary>
    public Task HandOverAsync(ulong successor) => view.IsLeader ? ReplaceLeaderAsync(memberId, successor) : Task.CompletedTask;

    /// <summary>Moves leadership away from a member that is about to be removed. If that fails, an election follows the removal.</summary>
    public async ValueTask RelieveAsync(ulong leavingId)
    {
        if (leavingId == memberId)
            await ResignAsync();
        else if (leavingId != RaftIds.None && view.LeaderId == leavingId && cluster.Current.Find(memberId) is { IsLearner: false })
            await ReplaceLeaderAsync(leavingId, successor: memberId);
    }

    // When all members stop at once, one successor after the other goes away: then there is nobody to wait for.
    private Task<bool> ReplaceLeaderAsync(ulong leader, ulong successor) => TryTransferAsync(
        new LoopEvent.TransferLeader(successor),
        waited => connections.IsConnected(successor, TimeSpan.Zero)
            && (view.LeaderId == RaftIds.None || (view.LeaderId == leader && waited < AttemptTime)),
        CancellationToken.None);

    private async Task<bool> TryTransferAsync(
        LoopEvent.TransferLeader transfer, Func<TimeSpan, bool> isWorthWaiting, CancellationToken cancellationToken)
    {
        ulong target = transfer.Target;
        LogField transferee = LogField.Hex("transferee-member-id", target);
        log.Info("leadership transfer starting", Local, transferee);
        inbox.Tell(transfer);
        long started = clock.GetTimestamp();
        while (view.LeaderId != target && clock.GetElapsedTime(started) is var waited && waited < options.RequestTimeout
            && isWorthWaiting(waited))
        {
            await clock.PauseAsync(started, cancellationToken);
        }
        bool succeeded = view.LeaderId == target;
        if (succeeded)
            log.Info("leadership transfer finished", Local, transferee);
        else
            log.Warn("leadership transfer failed", Local, transferee, ("error", EtcdError.LeaderTransferTimeout.Message));
        return succeeded;
    }

    /// <returns>Empty if raft is stuck or has stopped, which must not hold up a stop.</returns>
    private async Task<IReadOnlyList<MemberProgress>> ReadProgressAsync()
    {
        using var limit = new CancellationTokenSource(options.ElectionTimeout, clock);
        try
        {
            return (await askStatus(limit.Token)).Progress;
        }
        catch (Exception failure) when (failure is OperationCanceledException or EtcdException)
        {
            return [];
        }
    }
}
