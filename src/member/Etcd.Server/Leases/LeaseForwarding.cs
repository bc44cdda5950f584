using System.Collections.Concurrent;
using Etcd.Protocol.Leases;
using Etcd.Server.Peers;
using Etcd.Store.Lease;

namespace Etcd.Server.Leases;

/// <summary>Passes a lease call to the leader: in a batch if it takes those, and otherwise in a request of its own, as Go's etcd
/// does.</summary>
/// <param name="takesBatches">False only if the present leader is known not to.</param>
internal sealed class LeaseForwarding(IPeerCalls calls, Func<bool> takesBatches, TimeProvider clock)
{
    private static readonly Task<LeaseResult> s_alone = Task.FromResult(new LeaseResult { Outcome = LeaseOutcome.AskAlone });

    private readonly ConcurrentDictionary<string, LeaseBatches> _byUrl = new(StringComparer.Ordinal);

    public bool TakesBatches => takesBatches();

    /// <inheritdoc cref="IPeerCalls.RenewLeaseAsync" path="/returns"/>
    public async Task<long?> RenewAsync(string url, long leaseId, CancellationToken cancellationToken) =>
        await TryInBatchAsync(url, new LeaseCall { Id = leaseId, Renews = true }, cancellationToken) switch
        {
            { Outcome: LeaseOutcome.Found } found => found.Remaining,
            { Outcome: LeaseOutcome.NotFound } => 0,
            { Outcome: LeaseOutcome.NotLeader } => null,
            _ => await calls.RenewLeaseAsync(url, leaseId, cancellationToken),
        };

    /// <remarks>A lease may have megabytes of keys, which must not delay renewals.</remarks>
    /// <returns>Null if that member does not lead.</returns>
    public async Task<PeerLease?> TimeToLiveAsync(string url, long leaseId, bool withKeys, CancellationToken cancellationToken) =>
        await (withKeys ? s_alone : TryInBatchAsync(url, new LeaseCall { Id = leaseId }, cancellationToken)) switch
        {
            { Outcome: LeaseOutcome.Found } found => new PeerLease(Answered: true, new LeaseStatus(found.Remaining, found.Granted, [])),
            { Outcome: LeaseOutcome.NotFound } => new PeerLease(Answered: true, Status: null),
            { Outcome: LeaseOutcome.NotLeader } => null,
            _ => await calls.LeaseTimeToLiveAsync(url, leaseId, withKeys, cancellationToken) is { Answered: true } lease ? lease : null,
        };

    private Task<LeaseResult> TryInBatchAsync(string url, LeaseCall call, CancellationToken cancellationToken) =>
        takesBatches() ? _byUrl.GetOrAdd(url, NewBatches).AskAsync(call, cancellationToken) : s_alone;

    private LeaseBatches NewBatches(string url) => new(
        async (batch, token) => await calls.LeaseBatchAsync(url, batch, token)
            ?? new LeaseBatchResponse { Results = { Enumerable.Repeat(await s_alone, batch.Calls.Count) } },
        clock);
}
