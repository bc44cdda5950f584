using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Errors;

namespace Etcd.Doctor.Stopping;

/// <summary>Keeps callers who ask at about the same time from stopping more members than the cluster can spare.</summary>
/// <remarks>A reservation is a lease without keys, so it needs no permission, changes no revision, and works with Go's etcd. Its ID follows
/// from the member and the start of its process, so a restart ends it. A caller reserves first and reads the other reservations afterwards,
/// so of two callers at least one sees the other.</remarks>
internal sealed class StopReservations(EtcdClient client, TimeProvider clock)
{
    /// <summary>Longer than a member takes to stop.</summary>
    public const int Seconds = 30;

    private const int Attempts = 4, LongestPauseMilliseconds = 300;

    /// <param name="agreed">The verdict without regard to other callers.</param>
    /// <param name="index">As for <see cref="StopVerdict.Of"/>.</param>
    public async Task<StopVerdict> ReserveAsync(
        StopVerdict agreed, ClusterFacts facts, IReadOnlyCollection<ulong> stopping, ulong index, CancellationToken cancellationToken)
    {
        ILookup<bool, MemberFacts> voters = facts.Voters.Where(static one => one.Answers).ToLookup(one => stopping.Contains(one.Id));
        if (!voters[true].Any())
            return agreed;
        try
        {
            StopVerdict? conflict = await FindConflictAsync();
            for (int attempt = 1; conflict is null; attempt++)
            {
                long[] own = [.. voters[true].Select(LeaseOf)];
                bool[] isNew = await Task.WhenAll(own.Select(lease => GrantOrRenewAsync(lease, cancellationToken)));
                // Go's leader responds from what it has applied. Once it has these leases, it has all earlier ones.
                bool isSeen = (await Task.WhenAll(own.Select(lease => ExistsAsync(lease, cancellationToken)))).All(static seen => seen);
                if (isSeen && await FindConflictAsync() is null)
                    return agreed;
                await Task.WhenAll(own.Where((_, i) => isNew[i]).Select(lease => client.Lease.RevokeAsync(lease, cancellationToken)));
                // Both callers may have withdrawn. The one that returns first wins.
                await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(LongestPauseMilliseconds)), clock, cancellationToken);
                conflict = await FindConflictAsync() ?? (attempt < Attempts ? null : new(false, "other callers are asking; try again"));
            }
            return conflict;
        }
        catch (EtcdClientException failure)
        {
            // A restart is often the remedy for a cluster that takes no writes.
            return failure.Code is StatusCode.ResourceExhausted or StatusCode.FailedPrecondition or StatusCode.DataLoss
                ? agreed with { Reason = $"{agreed.Reason}; the stop is not reserved, because the cluster takes no writes" }
                : new(false, $"the stop could not be reserved: {failure.Cause}; --no-reserve only asks");
        }

        async Task<StopVerdict?> FindConflictAsync()
        {
            bool[] isTaken = await Task.WhenAll(voters[false].Select(one => ExistsAsync(LeaseOf(one), cancellationToken)));
            MemberFacts[] taken = [.. voters[false].Where((_, i) => isTaken[i])];
            StopVerdict together = StopVerdict.OfQuorum(facts, [.. stopping, .. taken.Select(static one => one.Id)], index);
            return together.IsOk ? null : new(
                false,
                $"{string.Join(", ", taken.Select(static one => one.Title))} got permission to stop within the last {Seconds} s, and has "
                    + "not restarted since; without both, the cluster would lack a healthy quorum. --no-reserve only asks");
        }
    }

    private static long LeaseOf(MemberFacts member) =>
        (long)(member.Id ^ BitConverter.DoubleToUInt64Bits(member.StartTime)) & long.MaxValue;

    private async Task<bool> ExistsAsync(long lease, CancellationToken cancellationToken) =>
        (await client.Lease.TimeToLiveAsync(lease, withKeys: false, cancellationToken)).GrantedTTL > 0;

    /// <returns>False if it existed, so that an earlier caller may rely on it.</returns>
    private async Task<bool> GrantOrRenewAsync(long lease, CancellationToken cancellationToken)
    {
        try
        {
            await client.Lease.GrantAsync(Seconds, lease, cancellationToken);
            return true;
        }
        catch (EtcdClientException failure) when (failure.Is(EtcdError.LeaseExists))
        {
            await client.Lease.KeepAliveOnceAsync(lease, cancellationToken);
            return false;
        }
    }
}
