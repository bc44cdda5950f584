using Etcd.Protocol;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>The keys that begin with a prefix, seen without it: a client's prefix, or the gRPC proxy's <c>--namespace</c>.</summary>
/// <remarks>Changes the messages it is given. Requests without a key are refused by the member, which must not get the bare prefix for one.</remarks>
internal sealed class KeySpace(byte[] prefix)
{
    private static readonly ByteString s_toTheEnd = ByteString.CopyFrom(0);

    /// <summary>Where the keys with the prefix end.</summary>
    private readonly ByteString _end = ByteString.CopyFrom(KeyPrefix.EndOf(prefix));

    public ByteString Inner(ByteString key) => Join(key.Span);

    public ByteString InnerEnd(ByteString rangeEnd) => rangeEnd.IsEmpty ? rangeEnd : rangeEnd.Equals(s_toTheEnd) ? _end : Join(rangeEnd.Span);

    /// <returns>Null for a key of others.</returns>
    public ByteString? Outer(ByteString key) => key.Span.StartsWith(prefix) ? ByteString.CopyFrom(key.Span[prefix.Length..]) : null;

    public void Enter(RangeRequest request) => (request.Key, request.RangeEnd) = Enter(request.Key, request.RangeEnd);

    public void Enter(DeleteRangeRequest request) => (request.Key, request.RangeEnd) = Enter(request.Key, request.RangeEnd);

    public void Enter(PutRequest request) => (request.Key, _) = Enter(request.Key, ByteString.Empty);

    /// <remarks>A watch without a key is valid, and would begin before the prefix.</remarks>
    public void Enter(WatchCreateRequest request) => (request.Key, request.RangeEnd) = (Inner(request.Key), InnerEnd(request.RangeEnd));

    public void Enter(TxnRequest request)
    {
        foreach (Compare compare in request.Compare)
            (compare.Key, compare.RangeEnd) = Enter(compare.Key, compare.RangeEnd);
        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestRange: Enter(operation.RequestRange); break;
                case RequestOp.RequestOneofCase.RequestPut: Enter(operation.RequestPut); break;
                case RequestOp.RequestOneofCase.RequestDeleteRange: Enter(operation.RequestDeleteRange); break;
                case RequestOp.RequestOneofCase.RequestTxn: Enter(operation.RequestTxn); break;
            }
        }
    }

    public void Leave(RangeResponse response) => Leave(response.Kvs);

    public void Leave(PutResponse response) => Leave(response.PrevKv);

    public void Leave(DeleteRangeResponse response) => Leave(response.PrevKvs);

    public void Leave(TxnResponse response)
    {
        foreach (ResponseOp operation in response.Responses)
        {
            switch (operation.ResponseCase)
            {
                case ResponseOp.ResponseOneofCase.ResponseRange: Leave(operation.ResponseRange); break;
                case ResponseOp.ResponseOneofCase.ResponsePut: Leave(operation.ResponsePut); break;
                case ResponseOp.ResponseOneofCase.ResponseDeleteRange: Leave(operation.ResponseDeleteRange); break;
                case ResponseOp.ResponseOneofCase.ResponseTxn: Leave(operation.ResponseTxn); break;
            }
        }
    }

    public void Leave(WatchResponse response)
    {
        foreach (Event happened in response.Events)
        {
            Leave(happened.Kv);
            Leave(happened.PrevKv);
        }
    }

    /// <remarks>A lease may also have keys outside the prefix, which are left out.</remarks>
    public void Leave(LeaseTimeToLiveResponse response)
    {
        ByteString[] own = [.. response.Keys.Select(Outer).OfType<ByteString>()];
        response.Keys.Clear();
        response.Keys.AddRange(own);
    }

    private (ByteString Key, ByteString RangeEnd) Enter(ByteString key, ByteString rangeEnd) =>
        key.IsEmpty ? (key, rangeEnd) : (Inner(key), InnerEnd(rangeEnd));

    private void Leave(IEnumerable<KeyValue> pairs)
    {
        foreach (KeyValue pair in pairs)
            Leave(pair);
    }

    private void Leave(KeyValue? pair)
    {
        if (pair is not null)
            pair.Key = Outer(pair.Key) ?? pair.Key;
    }

    private ByteString Join(ReadOnlySpan<byte> key) => UnsafeByteOperations.UnsafeWrap((byte[])[.. prefix, .. key]);
}
