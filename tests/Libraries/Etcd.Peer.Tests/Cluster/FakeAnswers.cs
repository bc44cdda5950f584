using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Choosing;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>Answers that a test sets.</summary>
internal sealed class FakeAnswers(ulong clusterId) : IPeerAnswers
{
    public ulong ClusterId => clusterId;

    public IReadOnlyList<StoredMember> Members { get; set; } = [];

    public ReadOnlyMemory<byte> ArchiveClaim { get; set; }

    public Fitness Fitness { get; set; } = new(0, MayLead: true, default, default, new Dictionary<ulong, TimeSpan>());

    public Task<Fitness> MeasureFitnessAsync() => Task.FromResult(Fitness);

    public PeerVersions Versions { get; set; } = new("3.7.1", "3.5.0", "");

    public Func<bool> DowngradeEnabled { get; set; } = static () => false;

    public Func<long, long?> Renew { get; set; } = static _ => null;

    public Func<long, bool, PeerLease> TimeToLive { get; set; } = static (_, _) => default;

    public Func<ulong, EtcdError?> Promote { get; set; } = static _ => EtcdError.MemberNotFound;

    public Func<long, PeerHash> Hash { get; set; } = static _ => new PeerHash(1, 1084519789, -1, 1);

    public ValueTask<bool> IsDowngradeEnabledAsync(CancellationToken cancellationToken) => new(DowngradeEnabled());

    public ValueTask<long?> RenewLeaseHereAsync(long leaseId, CancellationToken cancellationToken) => new(Renew(leaseId));

    public ValueTask<PeerLease> LeaseTimeToLiveHereAsync(long leaseId, bool withKeys, CancellationToken cancellationToken) => new(TimeToLive(leaseId, withKeys));

    public ValueTask<LeaseBatchResponse> LeaseBatchHereAsync(LeaseBatchRequest batch, CancellationToken cancellationToken) =>
        new(new LeaseBatchResponse { Results = { batch.Calls.Select(call => new LeaseResult { Remaining = Renew(call.Id) ?? 0 }) } });

    public ValueTask<EtcdError?> PromoteHereAsync(ulong memberId, string token, CancellationToken cancellationToken) => new(Promote(memberId));

    public PeerHash HashKv(long revision, CancellationToken cancellationToken) => Hash(revision);

    public Func<DatabaseCondition> Condition { get; set; } = static () => DatabaseCondition.Sound;

    public Func<ulong, Stream, Task> Database { get; set; } = static (_, _) => Task.CompletedTask;

    public ValueTask<DatabaseCondition> ConditionAsync(CancellationToken cancellationToken) => new(Condition());

    public Task SendDatabaseAsync(ulong memberId, Stream target, CancellationToken cancellationToken) => Database(memberId, target);
}
