using System.Globalization;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Api.Recipes;

/// <summary>Keys under one prefix, in the order of their creation: the oldest is the owner (of a lock, of an election).</summary>
internal sealed class KeyQueue
{
    private readonly InProcessKv _kv;
    private readonly ByteString _prefix;
    private readonly ByteString _prefixEnd;

    public KeyQueue(InProcessKv kv, ByteString name)
    {
        _kv = kv;
        _prefix = ByteString.CopyFrom([.. name.Span, (byte)'/']);
        // The byte after '/'.
        _prefixEnd = ByteString.CopyFrom([.. name.Span, (byte)'0']);
    }

    /// <summary>The key that the holder of a lease stands in the queue with.</summary>
    public ByteString KeyOf(long leaseId) =>
        ByteString.CopyFrom([.. _prefix.Span, .. System.Text.Encoding.ASCII.GetBytes(leaseId.ToString("x", CultureInfo.InvariantCulture))]);

    /// <summary>The owner's key without its value, or null if the queue is empty.</summary>
    public async ValueTask<KeyValue?> FindOwnerAsync(ServerCall call) => (await _kv.RangeAsync(call, OldestFirst(keysOnly: true))).Kvs.FirstOrDefault();

    /// <summary>An answer with the owner's key and value, if there is one. The caller disposes of it.</summary>
    public ValueTask<RangeReply> OpenOwnerAsync(ServerCall call) => _kv.OpenRangeAsync(call, OldestFirst(keysOnly: false));

    /// <summary>Waits for the first key that is put into the queue from a revision on.</summary>
    public async ValueTask<ByteString> WaitForFirstAsync(ServerCall call, long startRevision)
    {
        await foreach (KeyEvent happened in _kv.WatchAsync(call, _prefix, _prefixEnd, startRevision))
        {
            if (!happened.IsDelete)
                return ByteString.CopyFrom(happened.Fields.Key);
        }
        throw new OperationCanceledException(call.CancellationToken);
    }

    /// <summary>Waits until no key that was created before <paramref name="createRevision"/> is left.</summary>
    public async ValueTask WaitForOlderAsync(ServerCall call, long createRevision)
    {
        while (true)
        {
            // Waiting for the youngest of the older keys wakes one waiter per leaving key, not all.
            RangeResponse older = await _kv.RangeAsync(call, new RangeRequest
            {
                Key = _prefix,
                RangeEnd = _prefixEnd,
                SortOrder = RangeRequest.Types.SortOrder.Descend,
                SortTarget = RangeRequest.Types.SortTarget.Create,
                MaxCreateRevision = createRevision - 1,
                Limit = 1,
                KeysOnly = true,
            });
            // Leases expire behind a fence, but the owner may be at work in the restored cluster.
            if (_kv.IsFenced)
                throw new EtcdException(EtcdError.Fenced);
            if (older.Kvs.Count == 0)
                return;
            await WaitForDeletionAsync(call, older.Kvs[0].Key, older.Header.Revision);
        }
    }

    private async ValueTask WaitForDeletionAsync(ServerCall call, ByteString key, long seenAtRevision)
    {
        await foreach (KeyEvent happened in _kv.WatchAsync(call, key, ByteString.Empty, seenAtRevision + 1))
        {
            if (happened.IsDelete)
                return;
        }
    }

    private RangeRequest OldestFirst(bool keysOnly) => new()
    {
        Key = _prefix,
        RangeEnd = _prefixEnd,
        SortOrder = RangeRequest.Types.SortOrder.Ascend,
        SortTarget = RangeRequest.Types.SortTarget.Create,
        Limit = 1,
        KeysOnly = keysOnly,
    };
}
