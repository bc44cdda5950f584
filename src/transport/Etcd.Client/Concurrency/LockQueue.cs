using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>One contender for a lock or a leadership. Each place that it takes in the queue has a session of its own.</summary>
/// <remarks>The keys are those of <see cref="EtcdMutex"/> and <see cref="Election"/>. Unlike there, <c>orders</c> does not wait for
/// <c>orders/42</c>.</remarks>
internal sealed class LockQueue
{
    // A holder that is cut off hears of it this part of the time to live before the servers can give the lock to another one.
    // That covers late timers and clocks of different speed, and leaves time to stop the work.
    private const double Margin = 0.2;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private readonly EtcdClient _client;
    private readonly string _prefix;
    private readonly long _ttlSeconds;
    private readonly LeaderOptions? _candidate;
    private bool _hasEntered;

    /// <summary>For a lock: fails if the cluster does not let it enter the queue in time.</summary>
    public LockQueue(EtcdClient client, string name, LockOptions options)
        : this(client, name, options.TimeToLive, candidate: null)
    {
    }

    /// <summary>For a leadership: waits for the cluster as long as it takes.</summary>
    public LockQueue(EtcdClient client, string name, LeaderOptions options)
        : this(client, name, options.TimeToLive, options)
    {
    }

    private LockQueue(EtcdClient client, string name, TimeSpan timeToLive, LeaderOptions? candidate)
    {
        ArgumentNullException.ThrowIfNull(name);
        (_client, _prefix, _ttlSeconds, _candidate) = (client, name + "/", LeaseClient.Seconds(timeToLive), candidate);
    }

    /// <summary>The contenders among the keys of a prefix. Keys with another slash belong to longer names.</summary>
    public static IEnumerable<KeyValue> Contenders(RangeResponse keys, KeyRange prefix) =>
        keys.Kvs.Where(pair => !pair.Key.Span[prefix.Key.Length..].Contains((byte)'/'));

    public async Task<HeldLock> AcquireAsync(CancellationToken cancellationToken) =>
        (await TryAcquireAsync(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false))!;

    /// <param name="timeout">For the wait for other holders. A free lock is taken however long the round trips take.</param>
    public async Task<HeldLock?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(timeout);
        try
        {
            while (true)
            {
                try
                {
                    return await QueueOnceAsync(patience.Token, cancellationToken).ConfigureAwait(false);
                }
                catch (EtcdClientException problem) when (QueuesAgain(problem))
                {
                    _candidate?.OnRetry?.Invoke(problem);
                    await Task.Delay(s_pause, patience.Token).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    // Once the settings have worked, an unknown host or a rejected certificate has its cause on the servers' side and may pass.
    private bool QueuesAgain(EtcdClientException problem) =>
        (_hasEntered || (_candidate is not null && !problem.IsLasting)) && (problem.Is(EtcdError.LeaseNotFound) || MayPass(problem));

    private async Task<HeldLock> QueueOnceAsync(CancellationToken patience, CancellationToken cancellationToken)
    {
        Session session =
            await TimeLimit.RunAsync(_client, limit => Session.StartAsync(_client, _ttlSeconds, Margin, limit), cancellationToken)
                .ConfigureAwait(false);
        HeldLock? held = null;
        try
        {
            held = await session.WhileAliveAsync(
                ended => EnterAndWaitAsync(session, patience, ended), cancellationToken).ConfigureAwait(false) is { } first
                ? new HeldLock(session, first, end => ConfirmAsync(first, end))
                : throw new SessionExpiredException();
            return held;
        }
        finally
        {
            if (held is null)
                await session.EndAsync().ConfigureAwait(false);
        }
    }

    /// <returns>The key, with the header of the response that showed it to be the first.</returns>
    /// <exception cref="SessionExpiredException">The key was deleted while it waited.</exception>
    private async Task<QueueKey> EnterAndWaitAsync(Session session, CancellationToken patience, CancellationToken cancellationToken)
    {
        ByteString value = ByteString.CopyFromUtf8(_candidate?.Value ?? "");
        QueueKey place = await TimeLimit.RunAsync(
            _client, limit => QueueKey.EnterAsync(session, _prefix, value, isQueued: false, limit), cancellationToken)
                .ConfigureAwait(false);
        _hasEntered = true;
        if (place.IsFirst)
            return place;
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(patience, cancellationToken);
        for (bool isFirstLook = true; ; isFirstLook = false)
        {
            try
            {
                (KeyValue? older, ResponseHeader header) = isFirstLook
                    ? await TimeLimit.RunAsync(_client, limit => FindOlderAsync(place, limit), cancellationToken).ConfigureAwait(false)
                    : await FindOlderAsync(place, waiting.Token).ConfigureAwait(false);
                if (older is null)
                    return place with { Header = header };
                waiting.Token.ThrowIfCancellationRequested();
                await _client.Watch.WaitForDeleteAsync(older.Key, header.Revision, waiting.Token).ConfigureAwait(false);
            }
            catch (EtcdClientException problem) when (MayPass(problem))
            {
                await Task.Delay(s_pause, waiting.Token).ConfigureAwait(false);
            }
        }
    }

    private bool MayPass(EtcdClientException problem) => Session.MayPass(problem, _client) || problem.Code == StatusCode.ResourceExhausted;

    /// <returns>A revision at which the key is the first of the queue; null if it is not.</returns>
    private async Task<long?> ConfirmAsync(QueueKey place, CancellationToken cancellationToken)
    {
        try
        {
            if (await FindOlderAsync(place, cancellationToken).ConfigureAwait(false) is (null, var header))
                return header.Revision;
            await place.YieldAsync(_client, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (SessionExpiredException)
        {
            return null;
        }
    }

    /// <summary>The key just before this one in the queue.</summary>
    private async Task<(KeyValue? Older, ResponseHeader Header)> FindOlderAsync(QueueKey place, CancellationToken cancellationToken)
    {
        KeyRange all = KeyRange.Prefix(_prefix);
        var older = new RangeRequest { Key = all.Key, RangeEnd = all.End, KeysOnly = true, MaxCreateRevision = place.Revision - 1 };
        TxnResponse response =
            await _client.Kv.Txn().If(place.IsThere()).Then(Operation.Range(older)).CommitAsync(cancellationToken).ConfigureAwait(false);
        if (!response.Succeeded)
            throw new SessionExpiredException();
        return (Contenders(response.Responses[0].ResponseRange, all).MaxBy(static pair => pair.CreateRevision), response.Header);
    }
}
