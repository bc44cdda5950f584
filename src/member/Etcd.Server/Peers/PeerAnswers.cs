using Etcd.Encryption;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Applying;
using Etcd.Server.Capabilities;
using Etcd.Server.Choosing;
using Etcd.Server.Leases;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Repairing;
using Etcd.Server.Tokens;
using Etcd.Server.V2;
using Etcd.Store;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Peers;

/// <inheritdoc/>
internal sealed class PeerAnswers(
    ulong clusterId, StoreRooms rooms, RaftView view, AppliedPosition applied, LeaseCalls leases, MembershipCalls membership, ITokenDirectory tokens,
    RepairSource repairs, Func<CancellationToken, ValueTask> readBarrier, Keyring keys, Func<byte[]?> archiveClaim,
    OwnFitness fitness, Logouts logouts, TimeProvider clock) : IPeerAnswers
{
    /// <summary>How long a question waits until what was committed before it is applied here.</summary>
    private static readonly TimeSpan s_applyPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(5);

    public bool SealsKeys { get; init; }

    public WayBack? WayBack { get; init; }

    public ulong ClusterId => clusterId;

    public IReadOnlyList<StoredMember> Members => rooms.Cluster.Current.Members;

    public PeerVersions Versions => new(
        MemberOptions.ServerVersion,
        rooms.Cluster.Current.Version?.ToString() ?? "not_decided",
        StorageVersion.Reported(new(rooms.Backend), rooms.Cluster.Current))
    {
        Features =
        [
            .. Feature.Own.Concat(SealsKeys ? [Feature.SealsKeys] : []).Concat(WayBack is { CameFromGo: true } ? [Feature.CameFromGo] : [])
                .Select(static feature => feature.Name),
        ],
        V2Index = rooms.V2.HasUserData ? null : rooms.V2.Index,
    };

    public ReadOnlyMemory<byte> WrappedKey => keys.Current?.Header ?? default;

    public ReadOnlyMemory<byte> ArchiveClaim => archiveClaim();

    public ValueTask<bool> IsSessionOpenAsync(string token, CancellationToken cancellationToken) =>
        logouts.IsOpenHereAsync(token, cancellationToken);

    public Task<Fitness> MeasureFitnessAsync() => fitness.MeasureAsync();

    public async ValueTask<bool> IsDowngradeEnabledAsync(CancellationToken cancellationToken)
    {
        await readBarrier(cancellationToken);
        return rooms.Cluster.Current.Downgrade.Enabled;
    }

    public async ValueTask<long?> RenewLeaseHereAsync(long leaseId, CancellationToken cancellationToken)
    {
        await WaitUntilAppliedAsync(cancellationToken);
        return await leases.RenewHereAsync(leaseId, cancellationToken);
    }

    public async ValueTask<PeerLease> LeaseTimeToLiveHereAsync(long leaseId, bool withKeys, CancellationToken cancellationToken)
    {
        await WaitUntilAppliedAsync(cancellationToken);
        return await leases.TimeToLiveHereAsync(leaseId, withKeys, cancellationToken);
    }

    public ValueTask<LeaseBatchResponse> LeaseBatchHereAsync(LeaseBatchRequest batch, CancellationToken cancellationToken) =>
        leases.BatchHereAsync(batch, cancellationToken);

    public async ValueTask<EtcdError?> PromoteHereAsync(ulong memberId, string token, CancellationToken cancellationToken) =>
        await CheckAdminAsync(token, cancellationToken) ?? await membership.PromoteHereAsync(memberId, cancellationToken);

    public PeerHash HashKv(long revision, CancellationToken cancellationToken)
    {
        MvccStore store = rooms.Mvcc;
        // The leader asks every minute for the hash that a compaction has left. Reading the database would give one that it cannot use.
        if (revision > 0 && revision == store.CompactedRevision && revision < store.CurrentRevision
            && !store.CompactionHashes.Any(left => left.Revision == revision))
            return new PeerHash(0, 0, 0, 0, EtcdError.Compacted);
        KeyValueHash hash = default(KeyValueHash) with { Revision = revision };
        EtcdError? refusal = revision == PeerHash.NoRecords ? null : store.HashKv(revision, out hash, cancellationToken);
        return new PeerHash(store.CurrentRevision, hash.Hash, hash.CompactRevision, hash.Revision, refusal)
        {
            KeyCount = store.KeyCount,
            AuthRevision = (long)rooms.Auth.Current.Revision,
        };
    }

    public ValueTask<DatabaseCondition> ConditionAsync(CancellationToken cancellationToken) => repairs.ConditionAsync(cancellationToken);

    public Task SendDatabaseAsync(ulong memberId, Stream target, CancellationToken cancellationToken) =>
        repairs.SendAsync(memberId, target, cancellationToken);

    private async ValueTask<EtcdError?> CheckAdminAsync(string token, CancellationToken cancellationToken)
    {
        try
        {
            // The member that forwards the call may have applied more than this leader.
            await WaitUntilAppliedAsync(cancellationToken);
            if (!rooms.Auth.Current.Enabled)
                return null;
            if (token.Length == 0)
                return EtcdError.UserEmpty;
            return await tokens.FindAsync(token, cancellationToken) is { } caller
                ? rooms.Auth.Current.CheckAdmin(caller)
                : EtcdError.InvalidAuthToken;
        }
        catch (EtcdException failure)
        {
            // After "not leader", that member asks again.
            return failure.Error == EtcdError.AuthOldRevision ? EtcdError.InvalidAuthToken : EtcdError.NotLeader;
        }
    }

    private async ValueTask WaitUntilAppliedAsync(CancellationToken cancellationToken)
    {
        ulong committed = view.CommittedIndex;
        long started = clock.GetTimestamp();
        while (applied.Index < committed)
        {
            if (clock.GetElapsedTime(started) > s_applyPatience)
                throw new EtcdException(EtcdError.TimeoutWaitAppliedIndex);
            await Task.Delay(s_poll, clock, cancellationToken);
        }
    }
}
