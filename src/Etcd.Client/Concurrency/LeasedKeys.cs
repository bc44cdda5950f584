using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Watches the keys that a session depends on, because their deletion is the first sign that its lease was revoked.</summary>
/// <remarks>Operators can revoke a lease, and so can a former leader of Go's etcd (tests/Crash/frozen-leader.sh).</remarks>
internal sealed class LeasedKeys(Session session)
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
        using var end = CancellationTokenSource.CreateLinkedTokenSource(removed.Token, session.Lost);
        try
        {
            for (long? from = startRevision; from is not null; session.RenewNow())
                from = await WaitForDeleteAsync(key, from.Value, removed.Token, end.Token).ConfigureAwait(false);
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

    /// <returns>Null if the key is gone; the revision to go on from if the watch has lost its history.</returns>
    private async Task<long?> WaitForDeleteAsync(ByteString key, long startRevision, CancellationToken removed, CancellationToken end)
    {
        try
        {
            await session.Client.Watch.WaitForDeleteAsync(key, startRevision, end).ConfigureAwait(false);
            return null;
        }
        catch (EtcdClientException problem)
            when (WatchOrigin.HasGoneBack(problem) || problem is WatchCanceledException { CompactRevision: > 0 })
        {
            // A restore removes a key without an event, and may keep its lease. With --mark-compacted it looks like a compaction.
            session.RenewNow();
            RangeResponse found =
                await session.RepeatAsync(() => session.Client.Kv.RangeAsync(KeyRange.One(key), end), end).ConfigureAwait(false);
            if (found.Kvs is [var pair] && (pair.Lease == session.LeaseId || problem is WatchCanceledException))
                return found.Header.Revision + 1;
            removed.ThrowIfCancellationRequested();
            session.GiveUp();
            return null;
        }
    }
}
