using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <inheritdoc cref="LeaseClient"/>
public interface ILeaseClient
{
    /// <inheritdoc cref="LeaseClient.GrantAsync(TimeSpan, CancellationToken)"/>
    Task<LeaseGrantResponse> GrantAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="LeaseClient.RevokeAsync"/>
    Task<LeaseRevokeResponse> RevokeAsync(long leaseId, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="LeaseClient.TimeToLiveAsync"/>
    Task<LeaseTimeToLiveResponse> TimeToLiveAsync(long leaseId, bool withKeys, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="LeaseClient.KeepAliveOnceAsync"/>
    Task<LeaseKeepAliveResponse> KeepAliveOnceAsync(long leaseId, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="LeaseClient.KeepAliveAsync(long, CancellationToken)"/>
    IAsyncEnumerable<LeaseKeepAliveResponse> KeepAliveAsync(long leaseId, CancellationToken cancellationToken = default);
}
