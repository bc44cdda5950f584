using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Choosing;
using Etcd.Server.Peers;

namespace Etcd.Server.Tests;

/// <summary>The other members, all at once: they answer what a test wants, or not at all.</summary>
internal sealed class ScriptedPeer : IPeerCalls
{
    /// <summary>Of the server; null: no answer.</summary>
    public string? Version { get; set; }

    public string ClusterVersion { get; set; } = "3.4.0";

    public IReadOnlyList<string>? Features { get; set; }

    public int VersionQuestions { get; private set; }

    public PeerMembers? Members { get; set; }

    /// <summary>By peer URL, for members whose list is not <see cref="Members"/>.</summary>
    public Dictionary<string, PeerMembers> MembersAt { get; } = [];

    public Task<PeerVersions> VersionAsync(string peerUrl, CancellationToken cancellationToken)
    {
        VersionQuestions++;
        return Task.FromResult(new PeerVersions(Version ?? throw new PeerCallException("busy"), ClusterVersion) { Features = Features });
    }

    public Task<PeerMembers> MembersAsync(string peerUrl, CancellationToken cancellationToken) =>
        (MembersAt.GetValueOrDefault(peerUrl) ?? Members) is { } members ? Task.FromResult(members) : throw new PeerCallException("busy");

    public Task<bool> DowngradeEnabledAsync(string peerUrl, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<long?> RenewLeaseAsync(string peerUrl, long leaseId, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<PeerLease> LeaseTimeToLiveAsync(string peerUrl, long leaseId, bool withKeys, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<LeaseBatchResponse?> LeaseBatchAsync(string peerUrl, LeaseBatchRequest batch, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<EtcdError?> PromoteAsync(string peerUrl, ulong memberId, string token, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<PeerHash> HashKvAsync(string peerUrl, ulong clusterId, long revision, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<DatabaseCondition> ConditionAsync(string peerUrl, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<bool> IsSessionOpenAsync(string peerUrl, string token, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<byte[]> ArchiveClaimAsync(string peerUrl, ulong clusterId, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<byte[]> WrappedKeyAsync(string peerUrl, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<Fitness?> FitnessAsync(string peerUrl, CancellationToken cancellationToken) => Task.FromResult<Fitness?>(null);

    public Task<Stream> OpenDatabaseAsync(string peerUrl, ulong clusterId, ulong memberId, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
