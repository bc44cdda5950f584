using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Watches the keys that a session depends on, because their deletion is the first sign that its lease was revoked. A restore
/// changes keys without events and may keep the lease, so a key is read again after each gap in its watch.</summary>
/// <remarks>Operators can revoke a lease, and so can a former leader of Go's etcd (tests/Crash/frozen-leader.sh).</remarks>
internal sealed class LeasedKeys(Session session)
{
    private readonly Dictionary<ByteString, CancellationTokenSource> _watched = [];

    /// <param name="revision">A revision at which the key existed.</param>
    /// <param name="isFirstAsync">For the key of a lock: reads whether it still is the first of its queue.</param>
    public void Add(ByteString key, long revision, Func<CancellationToken, Task<bool>>? isFirstAsync = null)
    {
        var removed = new CancellationTokenSource();
        lock (_watched)
        {
            Remove(key);
            _watched.Add(key, removed);
        }
        _ = Task.Run(() => WatchAsync(key, revision, isFirstAsync, removed), CancellationToken.None);
    }

    public void Remove(ByteString key)
    {
        lock (_watched)
        {
            if (_watched.Remove(key, out CancellationTokenSource? removed))
                _ = removed.CancelAsync();
        }
    }

    private async Task WatchAsync(
        ByteString key, long revision, Func<CancellationToken, Task<bool>>? isFirstAsync, CancellationTokenSource removed)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(removed.Token, session.Lost);
        try
        {
            bool isRestored = await FollowAsync(key, revision, isFirstAsync, end.Token).ConfigureAwait(false);
            if (isRestored && !removed.IsCancellationRequested)
                session.GiveUp();
            else
                session.RenewNow();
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

    /// <summary>Waits until the key has ceased to be the session's.</summary>
    /// <returns>True if a restore is the cause, or may be.</returns>
    private async Task<bool> FollowAsync(
        ByteString key, long revision, Func<CancellationToken, Task<bool>>? isFirstAsync, CancellationToken end)
    {
        while (await WaitForGapAsync(key, revision, end).ConfigureAwait(false) is { } known)
        {
            session.RenewNow();
            RangeResponse found = (await ReadAsync(key, revision: 0, end).ConfigureAwait(false))!;
            // If the cluster's history has the key as the session saw it, an ordinary write has changed it since.
            if (found.Kvs.Count == 0)
                return await ReadAsync(key, known, end).ConfigureAwait(false) is not { Kvs.Count: > 0 };
            if (!HasOwnKey(found))
                return await ReadAsync(key, revision, end).ConfigureAwait(false) is { } earlier && !HasOwnKey(earlier);
            if (isFirstAsync is not null && !await session.RepeatAsync(() => isFirstAsync(end), end).ConfigureAwait(false))
                return true;
            revision = found.Header.Revision;
        }
        return false;
    }

    /// <returns>Null if the key is deleted; else a revision before the gap, at which it existed.</returns>
    private async Task<long?> WaitForGapAsync(ByteString key, long revision, CancellationToken end)
    {
        try
        {
            return await session.Client.Watch.WaitForDeleteAsync(key, revision + 1, end).ConfigureAwait(false);
        }
        catch (EtcdClientException problem)
            when (WatchOrigin.IsOtherHistory(problem) || problem is WatchCanceledException { CompactRevision: > 0 })
        {
            // With --mark-compacted, a restore looks like a compaction.
            return revision;
        }
    }

    private bool HasOwnKey(RangeResponse found) => found.Kvs is [var pair] && pair.Lease == session.LeaseId;

    /// <param name="revision">0 for the present one.</param>
    /// <returns>Null if the revision is compacted, and no key if the cluster has not reached it.</returns>
    private Task<RangeResponse?> ReadAsync(ByteString key, long revision, CancellationToken end) => session.RepeatAsync(
        async () =>
        {
            try
            {
                return await session.Client.Kv.RangeAsync(new RangeRequest { Key = key, Revision = revision }, end).ConfigureAwait(false);
            }
            catch (EtcdClientException problem) when (problem.Is(EtcdError.Compacted) || problem.Is(EtcdError.FutureRevision))
            {
                return problem.Is(EtcdError.Compacted) ? null : new RangeResponse();
            }
        },
        end);
}
