using Etcd.Client.Connections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Waits for a lock. Each acquisition has a session of its own.</summary>
internal sealed class LockQueue(EtcdClient client, string key)
{
    private const long SessionSeconds = 15;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private readonly ByteString _queue = ByteString.CopyFromUtf8(key + "/");

    public async Task<HeldLock?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(timeout);
        while (true)
        {
            Session session =
                await TimeLimit.RunAsync(client, limit => Session.StartAsync(client, SessionSeconds, limit), cancellationToken);
            HeldLock? handle = null;
            try
            {
                // The timeout is for other holders. A free lock is taken however long the round trips take.
                QueueKey place = await TimeLimit.RunAsync(
                    client, limit => QueueKey.EnterAsync(session, key + "/", ByteString.Empty, isQueued: false, limit), cancellationToken);
                if (place.IsFirst || await WaitForOlderAsync(place, patience.Token, cancellationToken))
                    return handle = new HeldLock(session, place);
                await place.LeaveAsync(session);
                return null;
            }
            catch (SessionExpiredException)
            {
                // Its key was deleted while it waited: it queues again.
            }
            finally
            {
                if (handle is null)
                    await session.DisposeAsync();
            }
        }
    }

    /// <returns>False if the patience ended first.</returns>
    /// <exception cref="SessionExpiredException">The waiting key is gone.</exception>
    private async Task<bool> WaitForOlderAsync(QueueKey place, CancellationToken patience, CancellationToken cancellationToken)
    {
        try
        {
            for (bool isFirstLook = true; ; isFirstLook = false)
            {
                try
                {
                    (KeyValue? older, long revision) = isFirstLook
                        ? await TimeLimit.RunAsync(client, limit => FindOlderAsync(place, limit), cancellationToken)
                        : await FindOlderAsync(place, patience);
                    if (older is null)
                        return true;
                    patience.ThrowIfCancellationRequested();
                    await client.Watch.WaitForDeleteAsync(older.Key, revision, patience);
                }
                catch (EtcdClientException problem) when (MayPass(problem))
                {
                    await Task.Delay(s_pause, patience);
                }
            }
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    private bool MayPass(EtcdClientException problem) =>
        RetryPolicy.IsTemporary(problem.Code) || problem.Is(EtcdError.Compacted) || problem.Code == StatusCode.ResourceExhausted
        || (client.HasCredentials && TokenSource.IsAboutToken(problem.Description));

    /// <summary>The key just before this one in the queue. Keys with another slash belong to locks with longer names.</summary>
    private async Task<(KeyValue? Older, long Revision)> FindOlderAsync(QueueKey place, CancellationToken cancellationToken)
    {
        KeyRange all = KeyRange.Prefix(_queue);
        var older = new RangeRequest { Key = all.Key, RangeEnd = all.End, KeysOnly = true, MaxCreateRevision = place.Revision - 1 };
        TxnResponse response = await client.Kv.Txn()
            .If(Condition.CreateRevision(place.Key, Compare.Types.CompareResult.Equal, place.Revision))
            .Then(Operation.Range(older))
            .CommitAsync(cancellationToken);
        if (!response.Succeeded)
            throw new SessionExpiredException();
        IEnumerable<KeyValue> queue = response.Responses[0].ResponseRange.Kvs
            .Where(pair => !pair.Key.Span[_queue.Length..].Contains((byte)'/'));
        return (queue.MaxBy(static pair => pair.CreateRevision), response.Header.Revision);
    }
}
