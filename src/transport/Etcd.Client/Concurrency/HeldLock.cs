using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>A lock that is held. It is lost when its session ends, its key is deleted, or a restore brings an older key back; not by a
/// release.</summary>
internal sealed class HeldLock : IEtcdLock
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private readonly Session _session;
    private readonly QueueKey _place;
    private readonly Func<CancellationToken, Task<long?>> _confirmAsync;
    private readonly CancellationTokenSource _lost = new(), _released = new();
    private int _isDisposed;

    /// <param name="place">With the header of the response that showed it to be the first.</param>
    /// <param name="confirmAsync">Reads a revision at which the key is the first of its queue; null if it is not.</param>
    public HeldLock(Session session, QueueKey place, Func<CancellationToken, Task<long?>> confirmAsync)
    {
        (_session, _place, _confirmAsync) = (session, place, confirmAsync);
        Lost = _lost.Token;
        session.Lost.Register(Lose);
        _ = Task.Run(() => WatchAsync(place.Header.Revision), CancellationToken.None);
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

    /// <returns>False if the watch has lost its connection, or has failed, as after a compaction.</returns>
    private async Task<bool> WaitForDeleteAsync(long revision, CancellationToken cancellationToken)
    {
        try
        {
            return await _session.Client.Watch.WaitForDeleteAsync(_place.Key, revision, cancellationToken).ConfigureAwait(false) is null;
        }
        catch (EtcdClientException problem)
        {
            // Any other failure may repeat at once.
            if (!WatchOrigin.IsOtherHistory(problem))
                await Task.Delay(s_pause, cancellationToken).ConfigureAwait(false);
            return false;
        }
    }

    /// <returns>A revision at which the key is the first; null if it is not.</returns>
    private async Task<long?> FindRevisionAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await _confirmAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (EtcdClientException)
            {
                // Tried again for as long as the session lasts.
                await Task.Delay(s_pause, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
