using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>A lock that is held. It is lost when its session ends or its key is deleted; not by a release.</summary>
internal sealed class HeldLock : IEtcdLock
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private readonly Session _session;
    private readonly QueueKey _place;
    private readonly CancellationTokenSource _lost = new(), _released = new();
    private int _isDisposed;

    /// <param name="revision">A revision at which the key existed.</param>
    public HeldLock(Session session, QueueKey place, long revision)
    {
        (_session, _place) = (session, place);
        Lost = _lost.Token;
        session.Lost.Register(Lose);
        _ = Task.Run(() => WatchAsync(revision), CancellationToken.None);
    }

    public long FencingToken => _place.Revision;

    public CancellationToken Lost { get; }

    public Compare IsOwner() => _place.IsThere();

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        await _released.CancelAsync().ConfigureAwait(false);
        await _session.EndAsync().ConfigureAwait(false);
    }

    private void Lose()
    {
        // The holder's callbacks run elsewhere, so that they can wait for the release.
        if (Volatile.Read(ref _isDisposed) == 0)
            _ = _lost.CancelAsync();
    }

    private async Task WatchAsync(long revision)
    {
        try
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(_released.Token, _session.Lost);
            while (!await WaitForDeleteAsync(revision, end.Token).ConfigureAwait(false))
                revision = await FindRevisionAsync(end.Token).ConfigureAwait(false) ?? throw new SessionExpiredException();
        }
        catch (Exception problem) when (problem is OperationCanceledException or SessionExpiredException or ObjectDisposedException)
        {
            // Released, or lost.
        }
        Lose();
    }

    /// <returns>False if the watch has failed, as after a compaction.</returns>
    private async Task<bool> WaitForDeleteAsync(long revision, CancellationToken cancellationToken)
    {
        try
        {
            await _session.Client.Watch.WaitForDeleteAsync(_place.Key, revision, cancellationToken).ConfigureAwait(false);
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
            await Task.Delay(s_pause, cancellationToken).ConfigureAwait(false);
            try
            {
                RangeResponse found =
                    await _session.Client.Kv.RangeAsync(KeyRange.One(_place.Key), cancellationToken).ConfigureAwait(false);
                return found.Kvs is [var pair] && pair.CreateRevision == _place.Revision ? found.Header.Revision : null;
            }
            catch (EtcdClientException)
            {
                // Tried again for as long as the session lasts.
            }
        }
    }
}
