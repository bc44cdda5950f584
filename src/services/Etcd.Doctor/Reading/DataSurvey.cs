using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Reading;

/// <summary>Asks for what shows whether the members have the same data: a hash at a revision that all have, and their leases.</summary>
internal sealed class DataSurvey(EtcdClient client, TimeSpan limit)
{
    private readonly TimedCalls _calls = new(limit);

    public async Task<ClusterFacts> CompareAsync(ClusterFacts facts, CancellationToken cancellationToken)
    {
        MemberFacts[] comparable = [.. facts.Answering.Where(static one => one is { Revision: > 0, HasNoData: false, IsLearner: false })];
        if (comparable.Length < 2)
            return facts;
        long revision = comparable.Min(static member => member.Revision);
        Dictionary<string, HashFacts> hashes = await HashAsync(comparable, revision, asksForNewest: false, cancellationToken);
        // Go's etcd rejects the revision of its last compaction, or responds with an older hash, but it always hashes its newest state.
        // A member that has timed out is still reading its database, and a second call would double that load.
        if (!AreComparable(hashes) && !_calls.HasTimedOut && comparable.All(member => member.Revision == revision)
            && await HashAsync(comparable, revision, asksForNewest: true, cancellationToken) is var newest && AreComparable(newest))
            hashes = newest;
        facts = facts with
        {
            Members = [.. facts.Members.Select(member => member with { Hash = hashes.GetValueOrDefault(member.Endpoint) })],
            LacksComparableHashes = !AreComparable(hashes),
        };
        return await CompareLeasesAsync(facts, cancellationToken);

        bool AreComparable(Dictionary<string, HashFacts> found) =>
            found.Count == comparable.Length && found.Values.DistinctBy(static hash => hash.CompactRevision).Count() == 1;
    }

    /// <summary>Only members that gave a hash are asked, so that one that hangs or rejects this user costs no further time.</summary>
    private async Task<ClusterFacts> CompareLeasesAsync(ClusterFacts facts, CancellationToken cancellationToken)
    {
        string[] endpoints = [.. facts.Answering.Where(static one => one.Hash is not null).Select(static one => one.Endpoint)];
        if (endpoints.Length < 2 || facts.Leader is null)
            return facts;
        if (await LeaseComparison.FindMissingAsync(ListAllAsync) is not { } missing)
            return facts with { LacksLeaseLists = true };
        return facts with { Members = [.. facts.Members.Select(one => one with { MissingLeases = MissingAt(one.Endpoint) })] };

        long[] MissingAt(string endpoint) => missing.ElementAtOrDefault(Array.IndexOf(endpoints, endpoint)) ?? [];

        async Task<long[][]?> ListAllAsync(bool catchesUp) => (await _calls.TryAsync(
            token => Task.WhenAll(endpoints.Select(endpoint => ListLeasesAsync(endpoint, catchesUp, token))), cancellationToken)).Answer;
    }

    private async Task<long[]> ListLeasesAsync(string endpoint, bool catchesUp, CancellationToken cancellationToken)
    {
        if (catchesUp)
            await client.Maintenance.CatchUpAsync(endpoint, cancellationToken);
        return [.. (await client.Lease.ListAtAsync(endpoint, cancellationToken)).Leases.Select(static lease => lease.ID)];
    }

    /// <returns>The hashes at that revision, by endpoint.</returns>
    private async Task<Dictionary<string, HashFacts>> HashAsync(
        MemberFacts[] members, long revision, bool asksForNewest, CancellationToken cancellationToken)
    {
        if (await TryCompareAtMemberAsync(members, revision, asksForNewest, cancellationToken) is { } groups)
            return groups;
        var responses = await Task.WhenAll(members.Select(member => _calls.TryAsync(
            token => client.Maintenance.HashKvAsync(member.Endpoint, asksForNewest ? 0 : revision, token), cancellationToken)));
        Dictionary<string, HashFacts> hashes = [];
        foreach ((MemberFacts member, (HashKVResponse? hash, _)) in members.Zip(responses))
        {
            if (hash is not null && (!asksForNewest || hash.Header.Revision == revision))
                hashes[member.Endpoint] = new HashFacts(hash.Hash, hash.CompactRevision);
        }
        return hashes;
    }

    /// <summary>For the role for monitoring, which gets no hashes. It is tried first, so that the audit log has no rejected call.</summary>
    /// <returns>Null if the members are to be asked for their hashes.</returns>
    private async Task<Dictionary<string, HashFacts>?> TryCompareAtMemberAsync(
        MemberFacts[] members, long revision, bool asksForNewest, CancellationToken cancellationToken)
    {
        if (members.FirstOrDefault(static one => one.IsOurs) is not { } asked)
            return null;
        (CompareDataResponse? response, _) = await _calls.TryAsync(
            token => client.Maintenance.CompareDataAsync(asked.Endpoint, asksForNewest ? 0 : revision, token), cancellationToken);
        if (response is not { MayHash: false })
            return null;
        Dictionary<string, HashFacts> groups = [];
        foreach (MemberFacts member in members)
        {
            if (response.Members.FirstOrDefault(one => one.Id == member.Id) is { } found
                && (!asksForNewest || found.CurrentRevision == revision))
                groups[member.Endpoint] = new HashFacts(found.Group, found.CompactRevision) { IsGroup = true };
        }
        return groups;
    }
}
