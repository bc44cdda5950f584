using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace Etcd.Server.Applying;

/// <summary>Describes a request for the log as etcd does: keys are shown, values only by their size, passwords never.</summary>
internal static class RequestText
{
    /// <param name="entry">The data of a raft entry.</param>
    public static string Of(ReadOnlyMemory<byte> entry)
    {
        InternalRaftRequest request;
        try
        {
            request = UnknownFields.Parse(InternalRaftRequest.Parser, entry.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return $"an entry of {entry.Length} bytes";
        }
        return $"header:<ID:{request.Header?.ID ?? request.ID} > {BodyOf(request)}";
    }

    private static string BodyOf(InternalRaftRequest request) => request switch
    {
        { Put: { } put } => $"put:<{Of(put)}>",
        { DeleteRange: { } range } => $"delete_range:<{Of(range)}>",
        { Txn: { } txn } => $"txn:<compare:<{string.Join(' ', txn.Compare.Select(static compare => $"target:{compare.Target} key:{Quote(compare.Key)}"))} > success:<{Of(txn.Success)}> failure:<{Of(txn.Failure)}>>",
        { Compaction: { } compaction } => $"compaction:<revision:{compaction.Revision} >",
        { LeaseGrant: { } grant } => $"lease_grant:<ttl:{grant.TTL} id:{grant.ID:x} >",
        { LeaseRevoke: { } revoke } => $"lease_revoke:<id:{revoke.ID:x} >",
        _ => string.Join(' ', InternalRaftRequest.Descriptor.Fields.InFieldNumberOrder().Where(field => field.Name is not "header" and not "ID" && field.Accessor.HasValue(request)).Select(static field => $"{field.Name}:<>")),
    };

    private static string Of(PutRequest put) => $"key:{Quote(put.Key)} value_size:{put.Value.Length} {(put.Lease != 0 ? $"lease:{put.Lease} " : "")}";

    private static string Of(DeleteRangeRequest range) => $"key:{Quote(range.Key)} {(range.RangeEnd.Length > 0 ? $"range_end:{Quote(range.RangeEnd)} " : "")}";

    private static string Of(RepeatedField<RequestOp> operations) => string.Concat(operations.Select(static operation => operation.RequestCase switch
    {
        RequestOp.RequestOneofCase.RequestPut => $"request_put:<{Of(operation.RequestPut)}>",
        RequestOp.RequestOneofCase.RequestDeleteRange => $"request_delete_range:<{Of(operation.RequestDeleteRange)}>",
        RequestOp.RequestOneofCase.RequestRange => $"request_range:<key:{Quote(operation.RequestRange.Key)} >",
        _ => "request_txn:<>",
    }));

    private static string Quote(ByteString key) => $"\"{key.ToStringUtf8()}\"";
}
