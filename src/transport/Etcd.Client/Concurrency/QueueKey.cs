using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>A place in the queue that locks and elections use: one key per session, and the oldest key is first.</summary>
/// <param name="Key"><c>name/lease-in-hex</c>.</param>
/// <param name="Revision">Its create revision: the place in the queue.</param>
/// <param name="OldValue">The key's value if it was there already, else null.</param>
/// <param name="Owner">The first key of the queue at that moment; null if the queue was empty.</param>
internal sealed record QueueKey(ByteString Key, long Revision, ByteString? OldValue, KeyValue? Owner, ResponseHeader Header)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    /// <summary>Writes the key unless it exists already, and reads who is first.</summary>
    /// <param name="isQueued">The caller has entered before and has not left.</param>
    /// <exception cref="OperationCanceledException">Cancelled. If the key is written nevertheless, it is deleted in the background.</exception>
    public static async Task<QueueKey> EnterAsync(Session session, string prefix, ByteString value, bool isQueued, CancellationToken cancellationToken)
    {
        ByteString key = ByteString.CopyFromUtf8($"{prefix}{session.LeaseId:x}");
        RangeRequest first = OldestRequest(prefix);
        await session.Departures.WaitAsync(key, cancellationToken).ConfigureAwait(false);
        if (session.Departures.Unconfirmed(key) is { } revision)
            await DeleteAsync(session, key, revision).WaitAsync(cancellationToken).ConfigureAwait(false);
        int attempts = 0;
        Task<QueueKey> entering = session.RepeatAsync(WriteAsync, session.Expired);
        try
        {
            return await entering.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The server may still write the key, although this call no longer waits for the answer.
            session.Departures.Add(key, UndoAsync());
            throw;
        }

        async Task<QueueKey> WriteAsync()
        {
            attempts++;
            return From(key, await session.Client.Kv.Txn()
                .If(Condition.Missing(key))
                .Then(Operation.Put(key, value, session.LeaseId), Operation.Range(first))
                .Else(Operation.Range(KeyRange.One(key)), Operation.Range(first))
                .CommitAsync(session.Expired).ConfigureAwait(false));
        }

        async Task UndoAsync()
        {
            QueueKey place = await entering.ConfigureAwait(false);
            // A key that existed already may be from an attempt whose answer was lost.
            if (place.OldValue is null || (attempts > 1 && !isQueued))
                await DeleteAsync(session, key, place.Revision).ConfigureAwait(false);
        }
    }

    /// <summary>The request for the first key of a queue.</summary>
    public static RangeRequest OldestRequest(string prefix)
    {
        KeyRange contenders = KeyRange.Prefix(prefix);
        return new RangeRequest
        {
            Key = contenders.Key,
            RangeEnd = contenders.End,
            Limit = 1,
            SortOrder = RangeRequest.Types.SortOrder.Ascend,
            SortTarget = RangeRequest.Types.SortTarget.Create,
        };
    }

    private static QueueKey From(ByteString key, TxnResponse response)
    {
        KeyValue? old = response.Succeeded ? null : response.Responses[0].ResponseRange.Kvs[0];
        RangeResponse owner = response.Responses[1].ResponseRange;
        return new QueueKey(key, old?.CreateRevision ?? response.Header.Revision, old?.Value, owner.Kvs.Count > 0 ? owner.Kvs[0] : null, response.Header);
    }

    /// <summary>Whether this key is the first of the queue.</summary>
    public bool IsFirst => Owner is null || Owner.CreateRevision == Revision;

    /// <summary>Waits until every older key has been deleted.</summary>
    /// <exception cref="SessionExpiredException">This key has been deleted as well: its lease ended.</exception>
    public Task<ResponseHeader> WaitForOlderAsync(Session session, string prefix, CancellationToken cancellationToken) =>
        session.RepeatAsync(() => WaitForOlderAsync(session.Client, prefix, cancellationToken), cancellationToken);

    private async Task<ResponseHeader> WaitForOlderAsync(EtcdClient client, string prefix, CancellationToken cancellationToken)
    {
        while (true)
        {
            TxnResponse response = await FindOlderAsync(client, prefix, cancellationToken).ConfigureAwait(false);
            if (!response.Succeeded)
                throw new SessionExpiredException();
            RangeResponse older = response.Responses[0].ResponseRange;
            if (older.Kvs.Count == 0)
                return response.Header;
            // Starts at the revision of the read, so that a delete in between is not missed.
            await client.Watch.WaitForDeleteAsync(older.Kvs[0].Key, response.Header.Revision, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Has the session watch this key, which has become the first of its queue. If a restore takes that place, the session
    /// ends.</summary>
    /// <param name="revision">A revision at which it was the first.</param>
    public void Hold(Session session, string prefix, long revision) => session.Keys.Add(Key, revision, async cancellationToken =>
    {
        TxnResponse response = await FindOlderAsync(session.Client, prefix, cancellationToken).ConfigureAwait(false);
        if (response is { Succeeded: true, Responses: [{ ResponseRange.Kvs: [] }] })
            return true;
        await YieldAsync(session.Client, cancellationToken).ConfigureAwait(false);
        return false;
    });

    /// <summary>Deletes a holder's key that a restore has put behind another. <see cref="IsThere"/> would otherwise go on guarding the
    /// writes of both.</summary>
    public Task YieldAsync(EtcdClient client, CancellationToken cancellationToken) =>
        DeleteOnceAsync(client, Key, Revision, cancellationToken);

    /// <summary>Reads the key just before this one, if this one still exists.</summary>
    private Task<TxnResponse> FindOlderAsync(EtcdClient client, string prefix, CancellationToken cancellationToken)
    {
        RangeRequest older = OldestRequest(prefix);
        (older.SortOrder, older.MaxCreateRevision) = (RangeRequest.Types.SortOrder.Descend, Revision - 1);
        return client.Kv.Txn().If(IsThere()).Then(Operation.Range(older)).CommitAsync(cancellationToken);
    }

    /// <summary>Leaves the queue. If the server does not answer, the caller waits only briefly, and the rest happens in the background.</summary>
    public Task LeaveAsync(Session session) => Task.WhenAny(DeleteAsync(session, Key, Revision), Task.Delay(s_patience));

    /// <summary>Deletes a key from its queue. Goes on if the caller stops waiting, because a forgotten key would hold up all other sessions.</summary>
    /// <param name="revision">Its create revision, so that a request that arrives late does not delete the session's next key.</param>
    public static Task<TxnResponse> DeleteAsync(Session session, ByteString key, long revision)
    {
        session.Keys.Remove(key);
        Task<TxnResponse> deleting =
            session.RepeatAsync(() => DeleteOnceAsync(session.Client, key, revision, session.Expired), session.Expired);
        session.Departures.Add(key, deleting, revision);
        return deleting;
    }

    private static Task<TxnResponse> DeleteOnceAsync(
        EtcdClient client, ByteString key, long revision, CancellationToken cancellationToken) => client.Kv.Txn()
            .If(Condition.CreateRevision(key, Compare.Types.CompareResult.Equal, revision))
            .Then(Operation.Delete(KeyRange.One(key)))
            .CommitAsync(cancellationToken);

    public Compare IsThere() => Condition.CreateRevision(Key, Compare.Types.CompareResult.Equal, Revision);
}
