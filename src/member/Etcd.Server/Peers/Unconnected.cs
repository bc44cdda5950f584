using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Raft;
using Etcd.Server.Choosing;

namespace Etcd.Server.Peers;

/// <summary>The network of a member that is alone.</summary>
internal sealed class Unconnected : IPeerNetwork, IPeerCalls
{
    public void Start(IPeerMember member)
    {
    }

    public void Send(Message message)
    {
    }

    public void SendSnapshot(OutgoingSnapshot snapshot) => snapshot.Release();

    public void AddPeer(ulong memberId, IReadOnlyList<string> peerUrls)
    {
    }

    public void UpdatePeer(ulong memberId, IReadOnlyList<string> peerUrls)
    {
    }

    public void RemovePeer(ulong memberId)
    {
    }

    public TimeSpan? ConnectedFor(ulong memberId) => null;

    public IReadOnlyList<string> UrlsOf(ulong memberId) => [];

    public Task StopAsync() => Task.CompletedTask;

    public Task<PeerMembers> MembersAsync(string peerUrl, CancellationToken cancellationToken) => Unreachable<PeerMembers>(peerUrl);

    public Task<PeerVersions> VersionAsync(string peerUrl, CancellationToken cancellationToken) => Unreachable<PeerVersions>(peerUrl);

    public Task<bool> DowngradeEnabledAsync(string peerUrl, CancellationToken cancellationToken) => Unreachable<bool>(peerUrl);

    public Task<long?> RenewLeaseAsync(string peerUrl, long leaseId, CancellationToken cancellationToken) => Unreachable<long?>(peerUrl);

    public Task<PeerLease> LeaseTimeToLiveAsync(string peerUrl, long leaseId, bool withKeys, CancellationToken cancellationToken) =>
        Unreachable<PeerLease>(peerUrl);

    public Task<LeaseBatchResponse?> LeaseBatchAsync(string peerUrl, LeaseBatchRequest batch, CancellationToken cancellationToken) =>
        Unreachable<LeaseBatchResponse?>(peerUrl);

    public Task<EtcdError?> PromoteAsync(string peerUrl, ulong memberId, string token, CancellationToken cancellationToken) =>
        Unreachable<EtcdError?>(peerUrl);

    public Task<PeerHash> HashKvAsync(string peerUrl, ulong clusterId, long revision, CancellationToken cancellationToken) =>
        Unreachable<PeerHash>(peerUrl);

    public Task<DatabaseCondition> ConditionAsync(string peerUrl, CancellationToken cancellationToken) =>
        Unreachable<DatabaseCondition>(peerUrl);

    public Task<byte[]> WrappedKeyAsync(string peerUrl, CancellationToken cancellationToken) => Unreachable<byte[]>(peerUrl);

    public Task<bool> IsSessionOpenAsync(string peerUrl, string token, CancellationToken cancellationToken) => Unreachable<bool>(peerUrl);

    public Task<byte[]> ArchiveClaimAsync(string peerUrl, ulong clusterId, CancellationToken cancellationToken) =>
        Unreachable<byte[]>(peerUrl);

    public Task<Fitness?> FitnessAsync(string peerUrl, CancellationToken cancellationToken) => Unreachable<Fitness?>(peerUrl);

    public Task<Stream> OpenDatabaseAsync(string peerUrl, ulong clusterId, ulong memberId, CancellationToken cancellationToken) =>
        Unreachable<Stream>(peerUrl);

    private static Task<T> Unreachable<T>(string peerUrl) => Task.FromException<T>(new PeerCallException($"{peerUrl}: this member has no network"));
}
