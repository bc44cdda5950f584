using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>A lock or a leadership that this process has won.</summary>
/// <remarks>A paused process can lose it without noticing in time. Guard writes to etcd with <see cref="IsOwner"/>, and writes to other
/// systems with <see cref="FencingToken"/>.</remarks>
public interface IEtcdOwnership
{
    /// <summary>A number that grows with each owner. Another system stores the greatest one that it has seen, and rejects requests with a
    /// smaller one.</summary>
    long FencingToken { get; }

    /// <summary>Cancelled when its key is deleted, its lease is revoked or a restore brings an earlier owner back, and when no server has
    /// renewed the lease for four fifths of its time to live, which is before the servers let it expire. A release does not cancel it.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>Condition for transactions: it has been neither lost nor released.</summary>
    /// <remarks>The transaction needs an operation. Without one, a member that is cut off compares with its own, older state.</remarks>
    Compare IsOwner();
}

/// <summary>A lock that is held until it is disposed.</summary>
/// <remarks>Disposing does not throw, and waits at most 5 s for the cluster. The release then goes on in the background.</remarks>
public interface IEtcdLock : IEtcdOwnership, IAsyncDisposable;
