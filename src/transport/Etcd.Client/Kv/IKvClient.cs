using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>Reading and writing keys. <see cref="KvExtensions"/> adds JSON and the builder of transactions, also to a fake.</summary>
public interface IKvClient
{
    /// <inheritdoc cref="KvClient.GetAsync"/>
    Task<KeyValue?> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvClient.GetStringAsync"/>
    Task<string?> GetStringAsync(string key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvClient.ReadAllAsync"/>
    IAsyncEnumerable<KeyValue> ReadAllAsync(KeyRange range, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvClient.RangeAsync(KeyRange, CancellationToken)"/>
    Task<RangeResponse> RangeAsync(KeyRange range, CancellationToken cancellationToken = default);

    /// <summary>Writes a key that does not expire, even if it had a time to live before.</summary>
    Task<PutResponse> PutAsync(string key, string value, CancellationToken cancellationToken = default);

    /// <summary>Writes a key that is deleted after a time. Writing it again starts the time again.</summary>
    /// <remarks>The key gets a lease of its own. That is revoked if the key is not written, and by the next such put of the key.</remarks>
    /// <param name="timeToLive">Rounded up to whole seconds, and raised to the server's minimum, which is 2 s by default.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is zero or negative.</exception>
    Task<PutResponse> PutAsync(string key, string value, TimeSpan timeToLive, CancellationToken cancellationToken = default);

    /// <summary>Writes a key that is deleted when a lease ends.</summary>
    Task<PutResponse> PutWithLeaseAsync(string key, string value, long leaseId, CancellationToken cancellationToken = default);

    /// <summary>Deletes a key, or all keys of a range.</summary>
    Task<DeleteRangeResponse> DeleteAsync(KeyRange range, CancellationToken cancellationToken = default);

    /// <summary>Runs a transaction. Its operations can use bytes and every option of etcd's requests.</summary>
    Task<TxnResponse> TxnAsync(TxnRequest request, CancellationToken cancellationToken = default);
}
