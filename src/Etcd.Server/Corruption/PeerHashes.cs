using Etcd.Foundation.Logging;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Corruption;

/// <summary>Asks other members for the hash of their key space.</summary>
/// <param name="databaseBytes">Of this member.</param>
internal sealed class PeerHashes(
    ulong memberId, ulong clusterId, Cluster cluster, Func<long> databaseBytes, PeerQuestions questions, MemberOptions options, Logger log)
{
    /// <summary>Members that are asked.</summary>
    public int Count => Others.Count();

    private IEnumerable<StoredMember> Others => cluster.Current.Members.Where(member => member.Id != memberId);

    private TimeSpan Limit => options.RequestTimeout + options.TimeToHash(databaseBytes());

    /// <summary>The responses of those that had one.</summary>
    public Task<IReadOnlyList<(ulong MemberId, PeerHash Hash)>> AskAsync(long revision, CancellationToken cancellationToken) =>
        AskAsync(revision, Limit, cancellationToken);

    /// <summary>The same for a revision that is so new that the others may not have applied it yet.</summary>
    public async Task<IReadOnlyList<(ulong MemberId, PeerHash Hash)>> AskWhenCurrentAsync(
        long revision, CancellationToken cancellationToken)
    {
        await Task.WhenAll(Others.Select(member => WaitUntilCurrentAsync(member, cancellationToken)));
        return await AskAsync(revision, cancellationToken);
    }

    /// <summary>The responses of those that had one in time.</summary>
    public async Task<IReadOnlyList<(ulong MemberId, PeerHash Hash)>> AskAsync(long revision, TimeSpan limit, CancellationToken cancellationToken)
    {
        StoredMember[] others = [.. Others];
        PeerHash?[] hashes = await Task.WhenAll(others.Select(member => AskAsync(member, revision, limit, cancellationToken)));
        return [.. others.Zip(hashes).Where(static pair => pair.Second is not null).Select(static pair => (pair.First.Id, pair.Second!))];
    }

    /// <summary>Null if that member has no hash within the time of a request.</summary>
    public Task<PeerHash?> AskAsync(StoredMember member, long revision, CancellationToken cancellationToken) =>
        AskAsync(member, revision, options.RequestTimeout, cancellationToken);

    private async Task<PeerHash?> AskAsync(StoredMember member, long revision, TimeSpan limit, CancellationToken cancellationToken)
    {
        PeerHash? hash = await questions.AskAsync(
            "hash kv", member.Id, member.PeerUrls, limit,
            (calls, url, token) => calls.HashKvAsync(url, clusterId, revision, token), cancellationToken);
        if (hash?.Refusal is not { } refusal)
            return hash;
        // Its revision is ahead, behind or compacted: nothing to compare this time.
        log.Debug("failed hash kv request", LogField.Hex("remote-member-id", member.Id), ("requested-revision", revision), ("error", refusal.Message));
        return null;
    }

    /// <summary>Lets a member apply everything that is committed.</summary>
    /// <returns>Null if it has not, or cannot say so.</returns>
    public async Task<PeerVersions?> WaitUntilCurrentAsync(StoredMember member, CancellationToken cancellationToken) =>
        await questions.AskAsync("a linearizable read", member.Id, member.PeerUrls, options.RequestTimeout, ReadAsync, cancellationToken) is { } found
        && ReadsLinearizably(found) ? found : null;

    /// <summary>The question about a downgrade is the only linearizable read of the peer protocol.</summary>
    private static async Task<PeerVersions> ReadAsync(IPeerCalls calls, string url, CancellationToken cancellationToken)
    {
        PeerVersions versions = await calls.VersionAsync(url, cancellationToken);
        if (ReadsLinearizably(versions))
            await calls.DowngradeEnabledAsync(url, cancellationToken);
        return versions;
    }

    private static bool ReadsLinearizably(PeerVersions versions) => versions.MinorVersion >= ClusterVersion.V35;
}
