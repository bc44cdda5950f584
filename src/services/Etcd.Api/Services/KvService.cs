using System.Runtime.CompilerServices;
using Etcd.Api.Admission;
using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>Implements etcdserverpb.KV (docs/formats/api.md#keys). Requests are validated in encoded form, not decoded into
/// objects.</summary>
internal sealed class KvService(
    IMember member, KvRequests requests, Rights rights, Callers callers, ResponseHeaders headers, ReadTimes times, ApiOptions options,
    ReplySender sender)
{
    private const string Service = "etcdserverpb.KV";

    public IEnumerable<Rpc> Routes =>
    [
        OnKeys("Range", Verbs.Get, RequestOpKind.Range, RangeAsync, KvRequests.IsOfOneKey, call => KvRequests.IsOfOneKey(call.Message.Span)
            ? default
            : KeyCosts.Measure(member, call, RequestOpKind.Range)),
        OnKeys("Put", Verbs.Put, RequestOpKind.Put, PutAsync, static _ => true, CostOf(RequestOpKind.Put)),
        OnKeys("DeleteRange", Verbs.Delete, RequestOpKind.DeleteRange, DeleteRangeAsync, static _ => true, CostOf(RequestOpKind.DeleteRange)),
        OnKeys("Txn", Verbs.Txn, RequestOpKind.Txn, TxnAsync, static _ => true, CostOf(RequestOpKind.Txn)),
        new(Service, "RangeStream", new RangeStreamHandler(member, callers, headers, options, sender).HandleAsync, MethodKind.ServerStreaming)
        {
            Right = rights.Keys(RequestOpKind.Range),
            Cost = Costs.Small,
            Verb = Verbs.Get,
            RatedAs = RequestOpKind.Range,
            NeedsLeader = true,
            EndsByItself = true,
        },
        new(Service, "Compact", CompactAsync)
        {
            Right = rights.Legacy.ForCompaction(rights.Compactor), Cost = Costs.Small, Verb = Verbs.Compact,
        },
    ];

    private static Verb VerbOfTxn(Call call)
    {
        try
        {
            return call.RecordedAs is null && RequestValidation.IsReadOnly(call.Message.Span) ? Verbs.ReadOnlyTxn : Verbs.Txn;
        }
        catch (WireFormatException)
        {
            return Verbs.Txn;
        }
    }

    private Rpc OnKeys(string name, Verb verb, RequestOpKind kind, GrpcHandler handler, RequestTest isQuick, Cost cost) =>
        new(Service, name, handler)
        {
            Right = rights.Keys(kind),
            Cost = cost,
            Verb = verb,
            VerbOfRequest = kind == RequestOpKind.Txn ? VerbOfTxn : null,
            RatedAs = kind,
            NeedsLeader = true,
            IsQuick = isQuick,
            From = kind == RequestOpKind.Range ? Readiness.Readable : Readiness.Ready,
            OnLearners = kind == RequestOpKind.Range,
            AcceptsOldData = kind == RequestOpKind.Range ? IsSerializable : null,
        };

    private static bool IsSerializable(ServerCall call)
    {
        try
        {
            return RangeRequestFields.Parse(call.Message.Span).Serializable;
        }
        catch (WireFormatException)
        {
            return true; // Admit the malformed request, so that the handler reports the error.
        }
    }

    private Cost CostOf(RequestOpKind kind) => call => KeyCosts.Measure(member, call, kind);

    private ValueTask<GrpcStatus> PutAsync(ServerCall call) => RespondAsync(call, requests.PutAsync(call, call.Message));

    private ValueTask<GrpcStatus> DeleteRangeAsync(ServerCall call) => RespondAsync(call, requests.DeleteRangeAsync(call, call.Message));

    private ValueTask<GrpcStatus> TxnAsync(ServerCall call) => RespondAsync(call, requests.TxnAsync(call, call.Message, call.IsScan));

    private ValueTask<GrpcStatus> CompactAsync(ServerCall call)
    {
        KvRequests.CheckCompaction(call.Message);
        return RespondAsync(call, callers.ProposeAsync(call, RequestKind.Compaction, call.Message));
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> RangeAsync(ServerCall call)
    {
        long began = times.Now;
        RangeOutcome outcome = default;
        try
        {
            outcome = await requests.RangeAsync(call, call.Message, call.IsScan);
            if (outcome.Error is { } rejection)
                return rejection;
            using RangeReply reply = outcome.Reply!;
            if (reply.BodyBytes > StoredReply.SmallBytes)
                return await SendAsync(call, reply, reply.Revision);
            reply.WriteNext(headers.Start(call, reply.Revision, reply.BodyBytes), ReplySender.PieceBytes);
            return GrpcStatus.Ok;
        }
        finally
        {
            times.RangeEnded(call.Message.Span, began, outcome.OpenedAt, outcome.Reply?.BodyBytes);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> RespondAsync(ServerCall call, ValueTask<ApplyResult> applying)
    {
        ApplyResult result = await applying;
        call.Branches = result.Branches;
        using StoredReply? large = result.Large;
        return large is null ? headers.Reply(call, result) : await SendAsync(call, large, result.Revision);
    }

    private async ValueTask<GrpcStatus> SendAsync(ServerCall call, StoredReply reply, long revision)
    {
        // Compat: as in Go's server, the request's writes take effect even though its response is too large to send.
        if (reply.BodyBytes > int.MaxValue - ResponseHeaders.MaxBytes)
            return CallStatus.ResponseTooLarge(reply.BodyBytes);
        return await sender.SendAsync(call, reply, () => headers.Start(call, revision, reply.BodyBytes));
    }
}
