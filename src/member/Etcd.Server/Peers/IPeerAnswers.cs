using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Choosing;
using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>What a member answers when another one asks (docs/formats/peer.md#questions, #lease-questions): the other side of
/// <see cref="IPeerCalls"/>. Thread-safe.</summary>
public interface IPeerAnswers
{
    ulong ClusterId { get; }

    /// <summary>The members as this one knows them, by ascending id.</summary>
    IReadOnlyList<StoredMember> Members { get; }

    PeerVersions Versions { get; }

    /// <summary>The envelope of the data key that this member writes with; empty if it does not encrypt.</summary>
    ReadOnlyMemory<byte> WrappedKey => default;

    /// <summary>Which timeline of the archive is this cluster's (docs/formats/archive.md#the-claim); empty if it does not know.</summary>
    ReadOnlyMemory<byte> ArchiveClaim => default;

    /// <summary>Whether this member accepts the token of a session.</summary>
    ValueTask<bool> IsSessionOpenAsync(string token, CancellationToken cancellationToken) => new(false);

    /// <summary>How well this member would lead. It pings all other members for that.</summary>
    Task<Fitness> MeasureFitnessAsync();

    /// <summary>Whether a downgrade is enabled, read linearizably.</summary>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    ValueTask<bool> IsDowngradeEnabledAsync(CancellationToken cancellationToken);

    /// <summary>Keep-alive, by this member's own lessor: it never asks on. First waits, for a second at most, until what is committed
    /// is applied here.</summary>
    /// <returns>Seconds granted; 0 if the lease is unknown; null if this member does not lead.</returns>
    /// <exception cref="EtcdException"><see cref="EtcdError.TimeoutWaitAppliedIndex"/>.</exception>
    ValueTask<long?> RenewLeaseHereAsync(long leaseId, CancellationToken cancellationToken);

    /// <summary>Remaining time of a lease, by this member's own lessor; waits as <see cref="RenewLeaseHereAsync"/> does.</summary>
    /// <exception cref="EtcdException"><see cref="EtcdError.TimeoutWaitAppliedIndex"/>.</exception>
    ValueTask<PeerLease> LeaseTimeToLiveHereAsync(long leaseId, bool withKeys, CancellationToken cancellationToken);

    /// <summary>Serves many lease calls after one confirmation of its leadership.</summary>
    ValueTask<LeaseBatchResponse> LeaseBatchHereAsync(LeaseBatchRequest batch, CancellationToken cancellationToken);

    /// <summary>Promotes a learner if this member leads; it never asks on.</summary>
    /// <param name="memberId">Of the learner.</param>
    /// <param name="token">Of the client for whom the other member asks, who must be an administrator while authentication is on; empty if there is none.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Why not; null if it is done.</returns>
    ValueTask<EtcdError?> PromoteHereAsync(ulong memberId, string token, CancellationToken cancellationToken);

    /// <summary>Hash of this member's key space. Reads all of it.</summary>
    /// <param name="revision">0 for the current one.</param>
    PeerHash HashKv(long revision, CancellationToken cancellationToken);

    /// <summary>Read linearizably.</summary>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    ValueTask<DatabaseCondition> ConditionAsync(CancellationToken cancellationToken);

    /// <summary>Writes this member's state for a member that repairs its database.</summary>
    /// <exception cref="PeerCallException">It is rejected; nothing was written.</exception>
    /// <exception cref="EtcdException">There is no quorum; nothing was written.</exception>
    Task SendDatabaseAsync(ulong memberId, Stream target, CancellationToken cancellationToken);
}
