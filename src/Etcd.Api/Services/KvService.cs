using System.Runtime.CompilerServices;
using Etcd.Api.Admission;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>etcdserverpb.KV (docs/formats/api.md#keys). Requests are checked on their bytes and never decoded into objects.</summary>
internal sealed class KvService(
    IMember member, KvRequests requests, RateLimiter limits, ListLane lists, Callers callers, ResponseHeaders headers, ReadTimes times, ApiOptions options, ReplySender sender)
{
    private const string Service = "etcdserverpb.KV";

    public IEnumerable<ServerMethod> Methods =>
    [
        new(Service, "Range", MethodKind.Unary, limits.Guard(RequestOpKind.Range, RangeAsync)) { IsQuick = KvRequests.IsOfOneKey },
        new(Service, "RangeStream", MethodKind.ServerStreaming, limits.Guard(RequestOpKind.Range, new RangeStreamHandler(member, callers, headers, options, sender).HandleAsync)),
        new(Service, "Put", MethodKind.Unary, limits.Guard(RequestOpKind.Put, PutAsync)) { IsQuick = static _ => true },
        new(Service, "DeleteRange", MethodKind.Unary, limits.Guard(RequestOpKind.DeleteRange, DeleteRangeAsync)) { IsQuick = static _ => true },
        new(Service, "Txn", MethodKind.Unary, limits.Guard(RequestOpKind.Txn, TxnAsync)) { IsQuick = static _ => true },
        new(Service, "Compact", MethodKind.Unary, CompactAsync),
    ];

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> PutAsync(ServerCall call)
    {
        ApplyResult result = await requests.PutAsync(call, call.Message);
        return result.Large is null ? headers.Reply(call, result) : await SendAsync(call, result, turn: null);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> DeleteRangeAsync(ServerCall call)
    {
        if (await requests.AuthorizeAsync(call, RequestOpKind.DeleteRange) is { } denied)
            return denied;
        using MemoryTurn turn = await lists.EnterAsync(call, RequestOpKind.DeleteRange, out _);
        ApplyResult result = await requests.DeleteRangeAsync(call, call.Message);
        return result.Large is null ? headers.Reply(call, result) : await SendAsync(call, result, turn);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> TxnAsync(ServerCall call)
    {
        if (await requests.AuthorizeAsync(call, RequestOpKind.Txn) is { } denied)
            return denied;
        using MemoryTurn turn = await lists.EnterAsync(call, RequestOpKind.Txn, out bool isLong);
        ApplyResult result = await requests.TxnAsync(call, call.Message, isLong);
        return result.Large is null ? headers.Reply(call, result) : await SendAsync(call, result, turn);
    }

    private async ValueTask<GrpcStatus> CompactAsync(ServerCall call)
    {
        KvRequests.CheckCompaction(call.Message);
        await callers.RequireAdminAsync(call);
        return headers.Reply(call, await callers.ProposeAsync(call, RequestKind.Compaction, call.Message));
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> RangeAsync(ServerCall call)
    {
        long began = times.Now;
        RangeOutcome outcome = default;
        try
        {
            bool isLong = false, isOfOneKey = KvRequests.IsOfOneKey(call.Message.Span);
            if (!isOfOneKey && await requests.AuthorizeAsync(call, RequestOpKind.Range) is { } denied)
                return denied;
            using MemoryTurn? turn = isOfOneKey ? null : await lists.EnterAsync(call, RequestOpKind.Range, out isLong);
            outcome = await requests.RangeAsync(call, call.Message, isLong);
            if (outcome.Error is { } refusal)
                return refusal;
            using RangeReply reply = outcome.Reply!;
            if (reply.BodyBytes > StoredReply.SmallBytes)
                return await SendAsync(call, reply, reply.Revision, turn);
            reply.WriteNext(headers.Start(call, reply.Revision, reply.BodyBytes), ReplySender.PieceBytes);
            return GrpcStatus.Ok;
        }
        finally
        {
            times.RangeEnded(call.Message.Span, began, outcome.OpenedAt, outcome.Reply?.BodyBytes);
        }
    }

    /// <summary>Answers with what applying a request brought, where that is large.</summary>
    private async ValueTask<GrpcStatus> SendAsync(ServerCall call, ApplyResult result, MemoryTurn? turn)
    {
        using StoredReply reply = result.Large!;
        return await SendAsync(call, reply, result.Revision, turn);
    }

    private async ValueTask<GrpcStatus> SendAsync(ServerCall call, StoredReply reply, long revision, MemoryTurn? turn)
    {
        // Compat: as in Go's server, writes of such a request are done all the same.
        if (reply.BodyBytes > int.MaxValue - ResponseHeaders.MaxBytes)
            return CallStatus.ResponseTooLarge(reply.BodyBytes);
        return await sender.SendAsync(call, reply, turn, () => headers.Start(call, revision, reply.BodyBytes));
    }
}
