using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>A lock that only one session of the cluster can hold at a time. Compatible with etcd's own lock recipe and Lock service.</summary>
/// <remarks>Guard what the lock protects with <see cref="IsOwner"/> in a transaction: a session can be lost while its process is paused.</remarks>
public sealed class EtcdMutex(Session session, string name)
{
    private readonly string _prefix = name + "/";
    private long _revision = -1;

    /// <summary>The key of this session in the lock's queue; empty while it neither holds the lock nor waits for it.</summary>
    public ByteString Key { get; private set; } = ByteString.Empty;

    /// <summary>A number that grows with each holder of the lock, for systems other than etcd: they store the greatest one that they have seen and
    /// refuse requests with a smaller one, which come from a holder that has lost the lock. 0 before the lock is taken and after it is
    /// released.</summary>
    public long FencingToken => Key.IsEmpty ? 0 : _revision;

    /// <summary>Header of the response that granted the lock.</summary>
    public ResponseHeader? Header { get; private set; }

    /// <summary>Condition for transactions: the lock is still held.</summary>
    public Compare IsOwner() => Condition.CreateRevision(Key, Compare.Types.CompareResult.Equal, _revision);

    /// <summary>Waits for the lock.</summary>
    /// <exception cref="OperationCanceledException">Cancelled. The session has left the queue.</exception>
    /// <exception cref="SessionExpiredException">The session's lease ended while waiting.</exception>
    public async Task LockAsync(CancellationToken cancellationToken = default)
    {
        QueueKey place = await EnterAsync(cancellationToken).ConfigureAwait(false);
        if (place.IsFirst)
            return;
        try
        {
            Header = await session.WhileAliveAsync(
                ended => place.WaitForOlderAsync(session, _prefix, ended), cancellationToken).ConfigureAwait(false)
                ?? throw new SessionExpiredException();
            place.Hold(session, _prefix, Header.Revision);
        }
        catch
        {
            await LeaveAsync(place).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Takes the lock if it is free.</summary>
    /// <returns>False if another session holds it.</returns>
    /// <exception cref="SessionExpiredException">The session's lease has ended.</exception>
    public async Task<bool> TryLockAsync(CancellationToken cancellationToken = default)
    {
        QueueKey place = await EnterAsync(cancellationToken).ConfigureAwait(false);
        if (place.IsFirst)
            return true;
        await LeaveAsync(place).ConfigureAwait(false);
        return false;
    }

    /// <summary>Releases the lock, or leaves the queue. Waits no longer than the session's lease lasts, because the lock ends with the
    /// lease.</summary>
    /// <exception cref="OperationCanceledException">Cancelled. The lock is released in the background.</exception>
    public async Task UnlockAsync(CancellationToken cancellationToken = default)
    {
        if (Key.IsEmpty)
            return;
        await session.WhileAliveAsync(ended => QueueKey.DeleteAsync(session, Key, _revision).WaitAsync(ended), cancellationToken)
            .ConfigureAwait(false);
        Forget();
    }

    private async Task<QueueKey> EnterAsync(CancellationToken cancellationToken)
    {
        QueueKey place = await session.WhileAliveAsync(
            ended => QueueKey.EnterAsync(session, _prefix, ByteString.Empty, isQueued: !Key.IsEmpty, ended), cancellationToken)
                .ConfigureAwait(false)
            ?? throw new SessionExpiredException();
        Key = place.Key;
        _revision = place.Revision;
        Header = place.Header;
        if (place.IsFirst)
            place.Hold(session, _prefix, Header.Revision);
        return place;
    }

    private Task LeaveAsync(QueueKey place)
    {
        Forget();
        return place.LeaveAsync(session);
    }

    private void Forget()
    {
        Key = ByteString.Empty;
        _revision = -1;
    }
}
