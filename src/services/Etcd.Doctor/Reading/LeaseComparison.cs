namespace Etcd.Doctor.Reading;

/// <summary>Finds the leases that only some members have, also while leases come and go. No hash covers them.</summary>
/// <remarks>If the first lists differ, two more rounds follow, in which each member catches up first. A lease that is listed in all
/// three rounds has existed throughout the second, so every member must have listed it then.</remarks>
internal static class LeaseComparison
{
    private const int Rounds = 3;

    /// <summary>Lists the leases of every member, always in the same order. The result is null if a call has failed.</summary>
    internal delegate Task<long[][]?> ListAll(bool catchesUp);

    /// <returns>For each member, the leases that it lacks, sorted; null if a call has failed.</returns>
    public static async Task<long[][]?> FindMissingAsync(ListAll listAll)
    {
        long[][]? missing = null;
        for (int round = 0; round < Rounds; round++)
        {
            if (await listAll(catchesUp: round > 0) is not { } lists)
                return null;
            long[] known = [.. lists.SelectMany(static leases => leases).Distinct().Order()];
            long[][]? earlier = missing;
            missing = [.. lists.Select((leases, member) => (earlier?[member] ?? known).Intersect(known).Except(leases).ToArray())];
            if (missing.All(static leases => leases.Length == 0))
                break;
        }
        return missing;
    }
}
