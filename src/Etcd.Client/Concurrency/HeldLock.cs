using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>A lock that is held. It is lost when its session ends or its key is deleted; not by a release.</summary>
internal sealed class HeldLock : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private readonly Session _session;
    private readonly QueueKey _place;
    private readonly CancellationTokenSource _lost = new(), _released = new();
    private int _isDisposed;

    public HeldLock(Session session, QueueKey place)
    {
        (_session, _place) = (session, place);
        Lost = _lost.Token;
        _ = Task.Run(WatchAsync);
    }

    public CancellationToken Lost { get; }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        await _released.CancelAsync();
        try
        {
            await QueueKey.DeleteAsync(_session, _place.Key, _place.Revision).WaitAsync(_session.Lost);
        }
        catch (Exception problem) when (problem is EtcdClientException or OperationCanceledException or ObjectDisposedException)
        {
            // The lock ends with the session's lease.
        }
        await _session.DisposeAsync();
    }

    private async Task WatchAsync()
    {
        try
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(_released.Token, _session.Lost);
            for (long revision = _place.Revision; !await WaitForDeleteAsync(revision, end.Token);)
                revision = await FindRevisionAsync(end.Token) ?? throw new SessionExpiredException();
        }
        catch (Exception problem) when (problem is OperationCanceledException or SessionExpiredException or ObjectDisposedException)
        {
            // Released, or lost.
        }
        if (Volatile.Read(ref _isDisposed) == 0)
            await _lost.CancelAsync();
    }

    /// <returns>False if the watch has failed, as after a compaction.</returns>
    private async Task<bool> WaitForDeleteAsync(long revision, CancellationToken cancellationToken)
    {
        try
        {
            await _session.Client.Watch.WaitForDeleteAsync(_place.Key, revision, cancellationToken);
            return true;
        }
        catch (EtcdClientException)
        {
            return false;
        }
    }

    /// <returns>A revision at which the key exists; null if it does not.</returns>
    private async Task<long?> FindRevisionAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(s_pause, cancellationToken);
            try
            {
                RangeResponse found = await _session.Client.Kv.RangeAsync(KeyRange.One(_place.Key), cancellationToken);
                return found.Kvs is [var pair] && pair.CreateRevision == _place.Revision ? found.Header.Revision : null;
            }
            catch (EtcdClientException)
            {
                // Tried again for as long as the session lasts.
            }
        }
    }
}
