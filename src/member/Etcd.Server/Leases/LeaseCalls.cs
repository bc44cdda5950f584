using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Rpc;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Workers;
using Etcd.Store.Apply;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using LeaseStatus = Etcd.Store.Lease.LeaseStatus;

namespace Etcd.Server.Leases;

/// <summary>Keep-alive and time-to-live, which only the leader's lessor can answer: a follower asks there (docs/formats/api.md#leases,
/// docs/formats/peer.md#leases).</summary>
internal sealed class LeaseCalls(
    ulong memberId,
    Lessor leases,
    Cluster cluster,
    KnownLeader knownLeader,
    LeaseForwarding forwarding,
    Proposer proposer,
    Func<CancellationToken, ValueTask> confirmLeader,
    Func<TimeSpan> now,
    TimeProvider clock,
    TimeSpan patience)
{
    /// <summary>An unknown leader may turn out to be Go's etcd.</summary>
    public bool RenewsInBatches => leases.IsPrimary || (knownLeader is (not 0, _) && forwarding.TakesBatches);

    /// <returns>Seconds granted; 0 if the lease is unknown.</returns>
    public async ValueTask<long> RenewAsync(long leaseId, CancellationToken cancellationToken)
    {
        long started = clock.GetTimestamp();
        while (true)
        {
            long? granted = await TryRenewHereAsync(leaseId, cancellationToken);
            granted ??= await AskLeaderAsync((url, token) => forwarding.RenewAsync(url, leaseId, token), started, cancellationToken);
            if (granted is { } seconds)
                return seconds;
            await WaitAsync(started, cancellationToken);
        }
    }

    /// <summary>As <see cref="RenewAsync"/>, by this member's own lessor; null if it does not lead.</summary>
    public async ValueTask<long?> RenewHereAsync(long leaseId, CancellationToken cancellationToken)
    {
        long started = clock.GetTimestamp();
        while (leases.IsPrimary)
        {
            if (await TryRenewHereAsync(leaseId, cancellationToken) is { } granted)
                return granted;
            await WaitAsync(started, cancellationToken);
        }
        return null;
    }

    public async ValueTask<LeaseStatus?> TimeToLiveAsync(long leaseId, bool withKeys, CancellationToken cancellationToken)
    {
        long started = clock.GetTimestamp();
        FailPoint.Reach("beforeLookupWhenLeaseTimeToLive");
        while (true)
        {
            if (await TimeToLiveHereAsync(leaseId, withKeys, cancellationToken) is { Answered: true } own)
                return own.Status;
            PeerLease answer = await AskLeaderAsync(
                (url, token) => forwarding.TimeToLiveAsync(url, leaseId, withKeys, token), started, cancellationToken) ?? default;
            if (answer.Answered)
                return answer.Status;
            await WaitAsync(started, cancellationToken);
        }
    }

    /// <summary>As <see cref="TimeToLiveAsync"/>, by this member's own lessor.</summary>
    public async ValueTask<PeerLease> TimeToLiveHereAsync(long leaseId, bool withKeys, CancellationToken cancellationToken) =>
        await ConfirmLeadershipAsync(cancellationToken) && leases.IsPrimary
            ? new PeerLease(Answered: true, leases.TimeToLive(leaseId, withKeys, now()))
            : default;

    /// <inheritdoc cref="IPeerAnswers.LeaseBatchHereAsync"/>
    public async ValueTask<LeaseBatchResponse> BatchHereAsync(LeaseBatchRequest batch, CancellationToken cancellationToken)
    {
        bool leads = await ConfirmLeadershipAsync(cancellationToken);
        var response = new LeaseBatchResponse();
        foreach (LeaseCall call in batch.Calls)
            response.Results.Add(leads && leases.IsPrimary ? ServeAtOnce(call) : new LeaseResult { Outcome = LeaseOutcome.NotLeader });
        return response;
    }

    private LeaseResult ServeAtOnce(LeaseCall call)
    {
        if (!call.Renews)
        {
            return leases.TimeToLive(call.Id, withKeys: false, now()) is { } lease
                ? new LeaseResult { Outcome = LeaseOutcome.Found, Remaining = lease.RemainingSeconds, Granted = lease.GrantedSeconds }
                : new LeaseResult { Outcome = LeaseOutcome.NotFound };
        }
        return leases.Renew(call.Id, now(), out long ttlSeconds) switch
        {
            RenewOutcome.Renewed => new LeaseResult { Outcome = LeaseOutcome.Found, Remaining = ttlSeconds },
            RenewOutcome.NotFound => new LeaseResult { Outcome = LeaseOutcome.NotFound },
            _ => new LeaseResult { Outcome = LeaseOutcome.AskAlone },
        };
    }

    /// <summary>Asks a quorum whether this member still leads, and waits until it has applied what is committed. A replaced leader would
    /// promise time that its successor does not know of, and one that lags would miss a lease that a follower has granted.</summary>
    private async ValueTask<bool> ConfirmLeadershipAsync(CancellationToken cancellationToken)
    {
        if (!leases.IsPrimary)
            return false;
        try
        {
            await confirmLeader(cancellationToken);
            return true;
        }
        catch (EtcdException)
        {
            return false; // No quorum, or a change of the leader: ask again, somewhere else perhaps.
        }
    }

    /// <returns>Null: not the leader, or the answer is about to change.</returns>
    private async ValueTask<long?> TryRenewHereAsync(long leaseId, CancellationToken cancellationToken)
    {
        if (!await ConfirmLeadershipAsync(cancellationToken))
            return null;
        while (true)
        {
            switch (leases.Renew(leaseId, now(), out long ttlSeconds))
            {
                case RenewOutcome.Renewed:
                    return ttlSeconds;
                case RenewOutcome.NotFound:
                    return 0;
                case RenewOutcome.NeedsCheckpointReset:
                    await ResetCheckpointAsync(leaseId, cancellationToken);
                    break;
                case RenewOutcome.NotPrimary or RenewOutcome.Expired or RenewOutcome.CheckpointPending:
                    return null;
                default:
                    throw new InvalidOperationException("unknown renewal outcome");
            }
        }
    }

    private async ValueTask<T?> AskLeaderAsync<T>(Func<string, CancellationToken, Task<T?>> ask, long started, CancellationToken cancellationToken)
        where T : struct
    {
        (ulong leader, CancellationToken replaced) = knownLeader;
        if (leader == memberId || cluster.Current.Find(leader) is not { } member)
            return null;
        TimeSpan left = patience - clock.GetElapsedTime(started);
        if (left <= TimeSpan.Zero)
            return null;
        // An early attempt leaves time for another, in case its response is lost.
        using var deadline = new CancellationTokenSource(left > patience * 0.75 ? patience / 3 : left, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, replaced, cancellationToken);
        foreach (string url in member.PeerUrls)
        {
            try
            {
                if (await ask(url, either.Token) is { } answer)
                    return answer;
            }
            catch (PeerCallException)
            {
                // The next URL, or the next leader.
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return null;
            }
        }
        return null;
    }

    private async ValueTask ResetCheckpointAsync(long leaseId, CancellationToken cancellationToken)
    {
        FailPoint.Reach("beforeCheckpointInLeaseRenew");
        var request = new LeaseCheckpointRequest { Checkpoints = { new Protocol.Rpc.LeaseCheckpoint { ID = leaseId } } };
        if ((await proposer.ProposeOwnAsync(RequestKind.LeaseCheckpoint, request, cancellationToken)).Error is { } error)
            throw new EtcdException(error);
    }

    /// <summary>No leader here yet, or a revocation or checkpoint is on its way.</summary>
    private async ValueTask WaitAsync(long started, CancellationToken cancellationToken)
    {
        if (clock.GetElapsedTime(started) > patience)
            throw new EtcdException(EtcdError.Timeout);
        await clock.PauseAsync(started, cancellationToken);
    }
}
