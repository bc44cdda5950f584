using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Choosing;
using Etcd.Store.Lease;
using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>Questions to one other member at one of its peer URLs (docs/formats/peer.md#endpoints); no raft. Each ends by
/// its cancellation token at the latest.</summary>
/// <exception cref="PeerCallException">It could not be reached, or answered something other than expected.</exception>
public interface IPeerCalls
{
    /// <summary><c>GET /members</c>: what that member believes its cluster to be.</summary>
    Task<PeerMembers> MembersAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary><c>GET /version</c>.</summary>
    Task<PeerVersions> VersionAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary><c>GET /downgrade/enabled</c>; members before 3.5 do not know it and count as false.</summary>
    Task<bool> DowngradeEnabledAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary><c>POST /leases</c>: keep-alive of one lease.</summary>
    /// <returns>Seconds granted; 0 if the lease is unknown there; null if that member does not lead (or cannot tell yet).</returns>
    Task<long?> RenewLeaseAsync(string peerUrl, long leaseId, CancellationToken cancellationToken);

    /// <summary><c>POST /leases/internal</c>: remaining time of one lease.</summary>
    Task<PeerLease> LeaseTimeToLiveAsync(string peerUrl, long leaseId, bool withKeys, CancellationToken cancellationToken);

    /// <summary><c>POST /leases/batch</c>: see <see cref="IPeerAnswers.LeaseBatchHereAsync"/>.</summary>
    /// <returns>Null from a member without this route.</returns>
    Task<LeaseBatchResponse?> LeaseBatchAsync(string peerUrl, LeaseBatchRequest batch, CancellationToken cancellationToken);

    /// <summary><c>POST /members/promote/…</c>: asks the leader to promote a learner.</summary>
    /// <param name="token">Of the caller, passed on; empty if there is none.</param>
    /// <returns>The leader's refusal; null if it is done; <see cref="EtcdError.NotLeader"/> to ask another.</returns>
    Task<EtcdError?> PromoteAsync(string peerUrl, ulong memberId, string token, CancellationToken cancellationToken);

    /// <summary><c>GET /members/hashkv</c>: hash of the key space at a revision.</summary>
    /// <param name="revision">0 for the current one.</param>
    Task<PeerHash> HashKvAsync(string peerUrl, ulong clusterId, long revision, CancellationToken cancellationToken);

    /// <summary><c>GET /members/condition</c>: fails unless that member has a leader and has caught up.</summary>
    Task<DatabaseCondition> ConditionAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary><c>GET /members/key</c>: see <see cref="IPeerAnswers.WrappedKey"/>.</summary>
    Task<byte[]> WrappedKeyAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary><c>GET /members/archive</c>: see <see cref="IPeerAnswers.ArchiveClaim"/>. Empty from a member of another cluster, and
    /// from one without this route.</summary>
    Task<byte[]> ArchiveClaimAsync(string peerUrl, ulong clusterId, CancellationToken cancellationToken);

    /// <summary><c>GET /members/session</c>: see <see cref="IPeerAnswers.IsSessionOpenAsync"/>. False from a member without this route.
    /// </summary>
    Task<bool> IsSessionOpenAsync(string peerUrl, string token, CancellationToken cancellationToken);

    /// <summary><c>GET /raft/probing</c>, which every version responds to from memory.</summary>
    /// <param name="memberId">Of the caller.</param>
    Task PingAsync(string peerUrl, ulong memberId, CancellationToken cancellationToken) => VersionAsync(peerUrl, cancellationToken);

    /// <summary><c>GET /members/fitness</c>: see <see cref="IPeerAnswers.MeasureFitnessAsync"/>. Null from a member without this
    /// route.</summary>
    Task<Fitness?> FitnessAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary><c>POST /members/database</c>: that member's state, for a repair. The token ends only the wait for its beginning.</summary>
    /// <param name="memberId">Of the caller.</param>
    Task<Stream> OpenDatabaseAsync(string peerUrl, ulong clusterId, ulong memberId, CancellationToken cancellationToken);
}

/// <summary>Whether a member can give its database for a repair.</summary>
public enum DatabaseCondition
{
    Sound,

    /// <summary>It is giving it to another member.</summary>
    Sending,
    Damaged,

    /// <summary>It is sound, and does not give it to this caller, whose certificate it has not verified.</summary>
    Withheld,
}

/// <param name="ClusterId">0 if the answer did not say.</param>
public sealed record PeerMembers(ulong ClusterId, IReadOnlyList<StoredMember> Members)
{
    /// <summary>A member has client URLs from the moment that it serves.</summary>
    public bool HasRun(ulong memberId) => Members.Any(member => member.Id == memberId && member.ClientUrls.Count > 0);
}

/// <param name="Server">For example <c>3.5.30</c>.</param>
/// <param name="Cluster">For example <c>3.5.0</c>, or <c>not_decided</c>.</param>
/// <param name="Storage">Schema of its database; empty from members before 3.6, and if it is unknown.</param>
public sealed record PeerVersions(string Server, string Cluster, string Storage = "")
{
    /// <summary>X.Y.0 of <see cref="Server"/>; null if that is not a version.</summary>
    public ClusterVersion? MinorVersion => ClusterVersion.TryParse(Server, out ClusterVersion version) ? version with { Patch = 0 } : null;

    /// <summary>Names of the features that the member supports; null from Go's members, for which the server version decides.</summary>
    public IReadOnlyList<string>? Features { get; init; }

    /// <summary>The index of its v2 store; null while that has keys or accounts, and from Go's members.</summary>
    public ulong? V2Index { get; init; }
}

/// <param name="Answered">False: that member does not lead, ask another.</param>
/// <param name="Status">Null if the lease is unknown or has expired.</param>
public readonly record struct PeerLease(bool Answered, LeaseStatus? Status);

/// <summary>Hash of a member's key space, or why it has none.</summary>
/// <param name="CurrentRevision">Of that member when it answered.</param>
/// <param name="CompactRevision">−1 before the first compaction.</param>
/// <param name="HashRevision">Revision the hash is about; 0 from members before 3.6, which do not say.</param>
public sealed record PeerHash(long CurrentRevision, uint Hash, long CompactRevision, long HashRevision, EtcdError? Refusal = null)
{
    /// <summary>A revision before all records: a member of ours reads none, and responds at once with its present revisions.</summary>
    public const long NoRecords = -1;

    /// <summary>Keys that exist; null from members of Go's etcd.</summary>
    public long? KeyCount { get; init; }

    /// <summary>Revision of users and roles; null from members of Go's etcd.</summary>
    public long? AuthRevision { get; init; }
}

/// <summary>Another member could not be asked.</summary>
public sealed class PeerCallException : IOException
{
    public PeerCallException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }
}
