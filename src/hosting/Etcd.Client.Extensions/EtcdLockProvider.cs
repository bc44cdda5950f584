using Medallion.Threading;

namespace Etcd.Client.Extensions;

/// <summary>Locks for programs that use the interfaces of <c>DistributedLock.Core</c>.</summary>
/// <remarks>They have the keys of <see cref="EtcdMutex"/>, so clients in other languages can share them. Unlike there,
/// <c>orders</c> does not wait for <c>orders/42</c>.</remarks>
internal sealed class EtcdLockProvider(EtcdClient client, string prefix = "") : IDistributedLockProvider
{
    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name) =>
        new EtcdDistributedLock(client, name ?? throw new ArgumentNullException(nameof(name)), prefix + name);
}

/// <summary>One lock. Each acquisition has a session of its own, which ends 15 s after its process has disappeared.</summary>
internal sealed class EtcdDistributedLock(EtcdClient client, string name, string key) : IDistributedLock
{
    public string Name => name;

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Wait(() => TryAcquireAsync(timeout, cancellationToken).AsTask());

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Wait(() => AcquireAsync(timeout, cancellationToken).AsTask());

    public async ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        await TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"The lock {name} was not free within {timeout}.");

    public async ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        await client.TryLockAsync(key, timeout, options: null, cancellationToken).ConfigureAwait(false) is { } held
            ? new Handle(held)
            : null;

    private sealed class Handle(IEtcdLock held) : IDistributedSynchronizationHandle
    {
        public CancellationToken HandleLostToken => held.Lost;

        public void Dispose() => Blocking.Wait(() => DisposeAsync().AsTask());

        public ValueTask DisposeAsync() => held.DisposeAsync();
    }
}
