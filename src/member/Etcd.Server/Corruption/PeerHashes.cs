using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Corruption;

/// <summary>Asks other members for the hash of their key space.</summary>
/// <param name="databaseBytes">Of this member.</param>
internal sealed class PeerHashes(
    ulong memberId, ulong clusterId, Cluster cluster, Func<long> databaseBytes, PeerQuestions questions, MemberOptions options,
    TimeProvider clock, Logger log)
{
    /// <summary>Members that are asked.</summary>
    public int Count => Others.Count();

    /// <summary>Enough to hash a database of this member's size.</summary>
    public TimeSpan FullLimit => options.RequestTimeout + options.TimeToHash(databaseBytes());

    private IEnumerable<StoredMember> Others => cluster.Current.Members.Where(member => member.Id != memberId);

    /// <summary>The responses of those that had one. One that has yet to apply the revision gets a request's time for that.</summary>
    public Task<IReadOnlyList<(ulong MemberId, PeerHash Hash)>> AskAllAsync(long revision, CancellationToken cancellationToken) =>
        CollectAsync(async member =>
        {
            long began = clock.GetTimestamp();
            while (true)
            {
                PeerHash? hash = await SendAsync(member, revision, FullLimit, cancellationToken);
                if (hash?.Refusal != EtcdError.FutureRevision || clock.GetElapsedTime(began) >= options.RequestTimeout)
                    return WithoutRefusal(member, revision, hash);
                await Task.Delay(options.ElectionTimeout / 2, clock, cancellationToken);
            }
        });

    /// <summary>The responses of those that had one in time.</summary>
    public Task<IReadOnlyList<(ulong MemberId, PeerHash Hash)>> AskAllAsync(
        long revision, TimeSpan limit, CancellationToken cancellationToken) =>
        CollectAsync(member => AskAsync(member, revision, limit, cancellationToken));

    /// <summary>Null if that member has no hash in time.</summary>
    public async Task<PeerHash?> AskAsync(StoredMember member, long revision, TimeSpan limit, CancellationToken cancellationToken) =>
        WithoutRefusal(member, revision, await SendAsync(member, revision, limit, cancellationToken));

    /// <summary>Lets a member apply everything that is committed.</summary>
    /// <returns>Null if it has not, or cannot say so.</returns>
    public async Task<PeerVersions?> WaitUntilCurrentAsync(StoredMember member, CancellationToken cancellationToken) =>
        await questions.AskAsync("a linearizable read", member.Id, member.PeerUrls, options.RequestTimeout, ReadAsync, cancellationToken) is { } found
        && ReadsLinearizably(found) ? found : null;

    private async Task<IReadOnlyList<(ulong MemberId, PeerHash Hash)>> CollectAsync(Func<StoredMember, Task<PeerHash?>> ask)
    {
        StoredMember[] others = [.. Others];
        PeerHash?[] hashes = await Task.WhenAll(others.Select(ask));
        return [.. others.Zip(hashes).Where(static pair => pair.Second is not null).Select(static pair => (pair.First.Id, pair.Second!))];
    }

    private Task<PeerHash?> SendAsync(StoredMember member, long revision, TimeSpan limit, CancellationToken cancellationToken) =>
        questions.AskAsync(
            "hash kv", member.Id, member.PeerUrls, limit,
            (calls, url, token) => calls.HashKvAsync(url, clusterId, revision, token), cancellationToken);

    private PeerHash? WithoutRefusal(StoredMember member, long revision, PeerHash? hash)
    {
        if (hash?.Refusal is not { } refusal)
            return hash;
        // Its revision is ahead, behind or compacted: nothing to compare this time.
        log.Debug("failed hash kv request", LogField.Hex("remote-member-id", member.Id), ("requested-revision", revision), ("error", refusal.Message));
        return null;
    }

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
