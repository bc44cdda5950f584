namespace Etcd.Client;

/// <summary>What application code needs of an <see cref="EtcdClient"/>. Tests can fake it; <see cref="EtcdModelFactory"/> builds the
/// results.</summary>
public interface IEtcdClient
{
    IKvClient Kv { get; }

    ILeaseClient Lease { get; }

    /// <inheritdoc cref="WatchClient.WatchKeyAsync"/>
    IAsyncEnumerable<KeyChange> WatchKeyAsync(string key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="WatchClient.WatchPrefixAsync"/>
    IAsyncEnumerable<KeyChange> WatchPrefixAsync(string prefix, CancellationToken cancellationToken = default);

    /// <summary>Reports each change of a range as text, from a revision on until cancelled.</summary>
    /// <param name="startRevision">To miss nothing after a read: the revision in its header + 1.</param>
    /// <exception cref="WatchCanceledException">The server ended the watch, as when that revision has been compacted.</exception>
    IAsyncEnumerable<KeyChange> WatchFromAsync(KeyRange range, long startRevision, CancellationToken cancellationToken = default);

    /// <summary>Waits for a lock that only one holder in the cluster has at a time. Dispose the result to release it.</summary>
    /// <remarks>Not reentrant. Once it is in the lock's queue, it also waits through outages of the cluster.</remarks>
    /// <exception cref="EtcdClientException">The cluster rejects the request, or does not respond for 10 s.</exception>
    Task<IEtcdLock> LockAsync(string name, LockOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>As <see cref="LockAsync"/>, with a limit for the wait.</summary>
    /// <param name="timeout">How long to wait for other holders. A free lock is taken even with zero.</param>
    /// <returns>Null if the lock was not free in time.</returns>
    /// <inheritdoc cref="LockAsync" path="/exception"/>
    Task<IEtcdLock?> TryLockAsync(
        string name, TimeSpan timeout = default, LockOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Waits to become the leader of an election, runs the work, and resigns when the work has ended.</summary>
    /// <remarks>If the leadership is lost, it cancels the work, waits for it to end, and campaigns again. An exception of the work is
    /// rethrown after resigning, except for an <see cref="OperationCanceledException"/> or <see cref="EtcdClientException"/> after a
    /// loss. It waits through outages of the cluster.</remarks>
    /// <param name="work">Runs on the caller's synchronization context. Its token is cancelled by a loss and by
    /// <paramref name="cancellationToken"/>.</param>
    /// <exception cref="EtcdClientException">The campaign cannot succeed before a setting changes, such as a password.</exception>
    Task RunAsLeaderAsync(
        string name, Func<IEtcdOwnership, CancellationToken, Task> work, LeaderOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>The <see cref="LeaderOptions.Value"/> of an election's leader, or null if it has none.</summary>
    Task<string?> GetLeaderAsync(string name, CancellationToken cancellationToken = default);
}
