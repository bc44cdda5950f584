using System.Runtime.CompilerServices;
using Etcd.Api.Pipeline;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>Key-value requests as the KV service and the recipes built on it make them: checked, then served or proposed,
/// always in the name of the call's caller.</summary>
/// <remarks>Requests stay encoded. One that is not a protobuf message throws <see cref="RpcException"/>; any other
/// refusal is in the result.</remarks>
public sealed class KvRequests(IMember member, Callers callers, SpaceGuard space, ReadTimes times, ApiOptions options)
{
    /// <param name="request">Encoded PutRequest; may be reused when this returns.</param>
    public ValueTask<ApplyResult> PutAsync(ServerCall call, ReadOnlyMemory<byte> request)
    {
        EtcdError? refusal;
        try
        {
            // Compat: a full database is reported before an invalid request (docs/formats/api.md#put).
            refusal = space.Check(RequestCost.Put(request.Span)) ?? RequestValidation.Put(request.Span);
        }
        catch (WireFormatException problem)
        {
            throw Malformed(problem);
        }
        return refusal is null ? callers.ProposeAsync(call, RequestKind.Put, request) : Refused(refusal);
    }

    /// <param name="request">Encoded DeleteRangeRequest; may be reused when this returns.</param>
    public ValueTask<ApplyResult> DeleteRangeAsync(ServerCall call, ReadOnlyMemory<byte> request) =>
        RequestValidation.DeleteRange(request.Span) is { } refusal ? Refused(refusal)
        : DisputedTxn.IsEmptyButPresent(DeleteRangeRequestFields.Parse(request.Span).RangeEnd)
            ? callers.ProposeAsync(call, RequestKind.DeleteRange, DeleteRangeRequest.Parser.ParseFrom(request.Span))
        : callers.ProposeAsync(call, RequestKind.DeleteRange, request);

    /// <param name="request">Encoded TxnRequest; must stay as it is until the result is there.</param>
    /// <param name="isLong">It reads many keys: see <see cref="ScanThreads"/>.</param>
    public ValueTask<ApplyResult> TxnAsync(ServerCall call, ReadOnlyMemory<byte> request, bool isLong = false)
    {
        EtcdError? refusal;
        bool isReadOnly = false;
        try
        {
            refusal = space.Check(RequestCost.Txn(request.Span)) ?? RequestValidation.Txn(request.Span, options.MaxTxnOps);
            if (refusal is null)
                isReadOnly = RequestValidation.IsReadOnly(request.Span);
        }
        catch (WireFormatException problem)
        {
            throw Malformed(problem);
        }
        if (refusal is not null)
            return Refused(refusal);
        return isReadOnly ? ReadOnlyTxnAsync(call, request, isLong)
            : DisputedTxn.Find(request.Span) is { } disputed ? ProposeDisputedAsync(call, disputed, isLong)
            : callers.ProposeAsync(call, RequestKind.Txn, request);
    }

    /// <summary>Whether a Range asks for one key.</summary>
    /// <param name="request">Encoded RangeRequest, or anything else.</param>
    public static bool IsOfOneKey(ReadOnlySpan<byte> request)
    {
        try
        {
            return RangeRequestFields.Parse(request).RangeEnd.IsEmpty;
        }
        catch (WireFormatException)
        {
            return false;
        }
    }

    /// <summary>Makes sure that an encoded CompactionRequest is one.</summary>
    public static void CheckCompaction(ReadOnlyMemory<byte> request)
    {
        try
        {
            CompactionRequestFields.Parse(request.Span);
        }
        catch (WireFormatException problem)
        {
            throw Malformed(problem);
        }
    }

    /// <summary>Opens the answer to a Range; the caller disposes it.</summary>
    /// <param name="request">Encoded RangeRequest; must stay as it is until the result is there.</param>
    /// <param name="isLong">It reads many keys: see <see cref="ScanThreads"/>.</param>
    public ValueTask<RangeOutcome> RangeAsync(ServerCall call, ReadOnlyMemory<byte> request, bool isLong = false)
    {
        RangeRequestFields range;
        try
        {
            range = RangeRequestFields.Parse(request.Span);
        }
        catch (WireFormatException)
        {
            return new ValueTask<RangeOutcome>(new RangeOutcome(RequestValidation.Range(request.Span), null));
        }
        if (RequestValidation.Check(range) is { } refusal)
            return new ValueTask<RangeOutcome>(new RangeOutcome(refusal, null));
        ValueTask barrier = range.Serializable
            ? ValueTask.CompletedTask
            : member.ReadBarrierAsync(call.CancellationToken);
        // Asked once: the barrier may open at any moment, and what follows must agree on whether it was open.
        bool isOpen = barrier.IsCompletedSuccessfully;
        // The common case, one voter and a caller who is known here, needs no state machine.
        AuthView view = member.Auth.Current;
        ValueTask<Identity> caller = isOpen && view.Enabled ? callers.ResolveAsync(call, view) : default;
        if (!isOpen)
            return FinishRangeAsync(call, request, barrier, caller: null, range.RangeEnd.IsEmpty, isLong);
        if (!caller.IsCompletedSuccessfully || isLong)
            return FinishRangeAsync(call, request, barrier, caller, range.RangeEnd.IsEmpty, isLong);
        Identity identity = view.Enabled ? caller.Result : Identity.None;
        return new ValueTask<RangeOutcome>(
            view.Enabled && view.CheckRead(identity, range.Key, range.RangeEnd) is { } denied
                ? new RangeOutcome(denied, null)
                : Open(request, view, identity));
    }

    /// <param name="caller">Being looked up; null while the barrier is closed, because it may change until the barrier opens.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RangeOutcome> FinishRangeAsync(
        ServerCall call, ReadOnlyMemory<byte> request, ValueTask barrier, ValueTask<Identity>? caller, bool isOfOneKey, bool isLong)
    {
        await barrier;
        long openedAt = times.Now;
        await (caller ?? callers.ResolveAsync(call));
        if (isLong)
            await ScanThreads.Enter(call.CancellationToken);
        else if (!isOfOneKey)
            WorkBatch.FinishEarly(); // Others that waited for the same barrier need not wait for this one, too.
        // Users may have changed, or authentication been switched on, while the call waited for its thread.
        AuthView view = member.Auth.Current;
        Identity identity = await callers.ResolveAsync(call, view);
        return KeyPermissions.CheckRange(view, identity, request.Span) is { } denied
            ? new RangeOutcome(denied, null)
            : Open(request, view, identity) with { OpenedAt = openedAt };
    }

    private RangeOutcome Open(ReadOnlyMemory<byte> request, AuthView checkedAgainst, Identity identity)
    {
        if (member.Kv.Range(request.Span, out RangeReply? reply) is { } refusal)
            return new RangeOutcome(refusal, null);
        // Permissions that were checked against an older auth store must not let anything out.
        AuthView now = member.Auth.Current;
        if (now.Revision == checkedAgainst.Revision || (now.Enabled && KeyPermissions.CheckRange(now, identity, request.Span) is null))
            return new RangeOutcome(null, reply);
        reply!.Dispose();
        return new RangeOutcome(EtcdError.AuthOldRevision, null);
    }

    private async ValueTask<ApplyResult> ProposeDisputedAsync(ServerCall call, DisputedTxn txn, bool isLong)
    {
        if (txn.KeepsDeletedKey)
            return ApplyResult.Refused(EtcdError.DuplicateKey);
        if (txn.ReadsAtRevision && member.MayHaveGoBefore(ClusterVersion.V37))
        {
            ApplyResult trial = await ReadAsync(call, txn.EncodeTrial(), isLong);
            if (trial.Error is not null)
                return trial;
            trial.Large?.Dispose();
        }
        if (member.MayHaveGoBefore(ClusterVersion.V37))
            txn.RepeatNestedWriteInFailureBranch();
        return await callers.ProposeAsync(call, RequestKind.Txn, txn.EncodeForLog());
    }

    private async ValueTask<ApplyResult> ReadOnlyTxnAsync(ServerCall call, ReadOnlyMemory<byte> request, bool isLong)
    {
        long began = times.Now;
        // Its ranges may take long, and this is the thread that reads the connection.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        bool succeeded = false;
        try
        {
            ApplyResult result = await ReadAsync(call, request, isLong);
            succeeded = result.Error is null;
            return result;
        }
        finally
        {
            times.TransactionEnded(request.Span, began, succeeded);
        }
    }

    private async ValueTask<ApplyResult> ReadAsync(ServerCall call, ReadOnlyMemory<byte> request, bool isLong)
    {
        if (!RequestValidation.IsSerializable(request.Span))
            await member.ReadBarrierAsync(call.CancellationToken);
        if (isLong)
            await ScanThreads.Enter(call.CancellationToken);
        AuthView view = member.Auth.Current;
        Identity identity = await callers.ResolveAsync(call, view);
        if (view.Enabled && KeyPermissions.CheckTxn(view, identity, request.Span, member.Leases) is { } denied)
            return ApplyResult.Refused(denied);
        ApplyResult result = member.Kv.ReadOnlyTxn(request.Span);
        AuthView now = member.Auth.Current;
        if (now.Revision == view.Revision || (now.Enabled && KeyPermissions.CheckTxn(now, identity, request.Span, member.Leases) is null))
            return result;
        result.Large?.Dispose();
        return ApplyResult.Refused(EtcdError.AuthOldRevision);
    }

    private static ValueTask<ApplyResult> Refused(EtcdError refusal) => new(ApplyResult.Refused(refusal));

    private static RpcException Malformed(WireFormatException problem) => new(CallStatus.BadRequestMessage(problem.Message), problem);
}

/// <summary>An opened Range, or why it was refused.</summary>
/// <param name="Reply">Null if refused; else to be disposed.</param>
public readonly record struct RangeOutcome(EtcdError? Error, RangeReply? Reply)
{
    /// <summary>When everything that was committed before the request was applied here, by <see cref="ReadTimes.Now"/>; 0 if it was from the start.</summary>
    public long OpenedAt { get; init; }
}
