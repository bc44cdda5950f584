using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Watches the keys that a session depends on, because their deletion is the first sign that its lease was revoked.</summary>
/// <remarks>Operators can revoke a lease, and so can a former leader of Go's etcd (tests/Crash/frozen-leader.sh).</remarks>
/// <param name="checkLease">Called when a key may have been deleted.</param>
/// <param name="lost">Ends all watches.</param>
internal sealed class LeasedKeys(WatchClient watches, Action checkLease, CancellationToken lost)
{
    private readonly Dictionary<ByteString, CancellationTokenSource> _watched = [];

    /// <param name="revision">A revision at which the key existed.</param>
    public void Add(ByteString key, long revision)
    {
        var removed = new CancellationTokenSource();
        lock (_watched)
        {
            Remove(key);
            _watched.Add(key, removed);
        }
        _ = Task.Run(() => WatchAsync(key, revision + 1, removed), CancellationToken.None);
    }

    public void Remove(ByteString key)
    {
        lock (_watched)
        {
            if (_watched.Remove(key, out CancellationTokenSource? removed))
                _ = removed.CancelAsync();
        }
    }

    private async Task WatchAsync(ByteString key, long startRevision, CancellationTokenSource removed)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(removed.Token, lost);
        try
        {
            for (long? from = startRevision; from is not null; checkLease())
                from = await WaitForDeleteAsync(key, from.Value, end.Token).ConfigureAwait(false);
        }
        catch (EtcdClientException problem) when (problem.Description.StartsWith(WatchOrigin.WentBack, StringComparison.Ordinal))
        {
            checkLease();
        }
        catch (Exception problem) when (problem is OperationCanceledException or EtcdClientException or ObjectDisposedException)
        {
            // Without the watch, as for a user who may not read the key, the next renewal reports a revoked lease.
        }
        lock (_watched)
        {
            if (_watched.GetValueOrDefault(key) == removed)
                _watched.Remove(key);
        }
    }

    /// <returns>Null if the key was deleted; the revision to go on from if a compaction may have hidden that.</returns>
    private async Task<long?> WaitForDeleteAsync(ByteString key, long startRevision, CancellationToken cancellationToken)
    {
        try
        {
            await watches.WaitForDeleteAsync(key, startRevision, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (WatchCanceledException end) when (end.CompactRevision > startRevision)
        {
            return end.CompactRevision;
        }
    }
}
