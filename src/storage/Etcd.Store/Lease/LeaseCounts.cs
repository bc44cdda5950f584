namespace Etcd.Store.Lease;

/// <summary>What a lessor has done since the member started.</summary>
/// <param name="Granted">Leases granted.</param>
/// <param name="Renewed">Keep-alives answered; only the leader does.</param>
/// <param name="Revoked">Leases that are gone, by request or because they ran out.</param>
/// <param name="Expired">Leases that the leader found to have run out.</param>
public readonly record struct LeaseCounts(long Granted, long Renewed, long Revoked, long Expired);
