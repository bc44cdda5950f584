using System.Buffers;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Simulation.Clients;

/// <summary>Between the simulator's requests and etcd's messages.</summary>
internal static class KvCodec
{
    public static TxnRequest ToTxn(KvRequest request, long readAt = 0)
    {
        var txn = new TxnRequest();
        foreach (KvCompare compare in request.Compares)
            AddCompare(txn, compare);
        txn.Success.AddRange(request.Then.Select(step => Operation(step, readAt)));
        txn.Failure.AddRange(request.Else.Select(step => Operation(step, readAt)));
        return txn;
    }

    public static RangeRequest Range(string key, string? rangeEnd, long revision, bool serializable) =>
        new() { Key = Bytes(key), RangeEnd = Bytes(rangeEnd ?? ""), Revision = revision, Serializable = serializable };

    public static byte[] EncodeRange(string key, string? rangeEnd, long revision, bool serializable) =>
        Range(key, rangeEnd, revision, serializable).ToByteArray();

    public static KvResponse Decode(TxnResponse txn) => new(txn.Succeeded, [.. txn.Responses.Select(Reply)], txn.Header.Revision);

    public static IReadOnlyList<KeyValue> ReadRange(RangeReply reply)
    {
        var body = new ArrayBufferWriter<byte>();
        while (reply.WriteNext(body, int.MaxValue))
        {
        }
        return RangeResponse.Parser.ParseFrom(body.WrittenSpan).Kvs;
    }

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static PutRequest Put(KvStep step) => new() { Key = Bytes(step.Key), Value = Bytes(step.Value!) };

    private static DeleteRangeRequest Delete(KvStep step) => new() { Key = Bytes(step.Key) };

    private static RequestOp Operation(KvStep step, long readAt) => step.Action switch
    {
        KvAction.Put => new RequestOp { RequestPut = Put(step) },
        KvAction.Delete => new RequestOp { RequestDeleteRange = Delete(step) },
        _ => new RequestOp { RequestRange = new RangeRequest { Key = Bytes(step.Key), Revision = readAt } },
    };

    private static void AddCompare(TxnRequest txn, KvCompare compare)
    {
        if (compare.Value is null)
        {
            txn.Compare.Add(new Compare { Key = Bytes(compare.Key), Target = Compare.Types.CompareTarget.Create, Result = Compare.Types.CompareResult.Equal, CreateRevision = 0 });
            return;
        }
        txn.Compare.Add(new Compare { Key = Bytes(compare.Key), Target = Compare.Types.CompareTarget.Value, Result = Compare.Types.CompareResult.Equal, Value = Bytes(compare.Value) });
        if (compare.Version is { } version)
            txn.Compare.Add(new Compare { Key = Bytes(compare.Key), Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Equal, Version = version });
    }

    public static KvReply Reply(ResponseOp operation) => operation.ResponseCase switch
    {
        ResponseOp.ResponseOneofCase.ResponseRange when operation.ResponseRange.Kvs is [{ } found] =>
            new KvReply(found.Value.ToStringUtf8(), found.Version, found.ModRevision, 0),
        ResponseOp.ResponseOneofCase.ResponseDeleteRange => new KvReply(null, 0, 0, operation.ResponseDeleteRange.Deleted),
        _ => default,
    };
}
