using System.Runtime.CompilerServices;
using Etcd.Api.Pipeline;
using Etcd.Api.Sharing;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>Validates key-value requests, then serves or proposes them with the caller's identity. The KV service and the recipes that are
/// built on it share this class.</summary>
/// <remarks>Requests stay encoded. A request that is not a protobuf message throws <see cref="RpcException"/>; any other rejection is
/// returned in the result.</remarks>
internal sealed class KvRequests(IMember member, Callers callers, WriteGate gate, ReadTimes times, ApiOptions options)
{
    /// <param name="request">Encoded PutRequest; may be reused when this returns.</param>
    public ValueTask<ApplyResult> PutAsync(ServerCall call, ReadOnlyMemory<byte> request)
    {
        EtcdError? rejection;
        List<Claim>? claims;
        try
        {
            // Compat: a full database is reported before an invalid request (docs/formats/api.md#put).
            rejection = gate.Check(call, RequestOpKind.Put, request.Span, RequestCost.Put(request.Span), out claims)
                ?? RequestValidation.Put(request.Span);
        }
        catch (WireFormatException problem)
        {
            throw Malformed(problem);
        }
        return rejection is null ? gate.ProposeAsync(call, RequestKind.Put, request, claims) : Rejected(rejection);
    }

    /// <param name="request">Encoded DeleteRangeRequest; may be reused when this returns.</param>
    public ValueTask<ApplyResult> DeleteRangeAsync(ServerCall call, ReadOnlyMemory<byte> request) =>
        RequestValidation.DeleteRange(request.Span) is { } rejection ? Rejected(rejection)
        : DisputedTxn.IsEmptyButPresent(DeleteRangeRequestFields.Parse(request.Span).RangeEnd)
            ? callers.ProposeAsync(call, RequestKind.DeleteRange, DeleteRangeRequest.Parser.ParseFrom(request.Span))
        : callers.ProposeAsync(call, RequestKind.DeleteRange, request);

    /// <param name="request">Encoded TxnRequest; it must not change until the task completes.</param>
    /// <param name="isLong">Whether the request reads many keys, and so runs on the <see cref="ScanThreads"/>.</param>
    public ValueTask<ApplyResult> TxnAsync(ServerCall call, ReadOnlyMemory<byte> request, bool isLong = false)
    {
        EtcdError? rejection;
        List<Claim>? claims;
        bool isReadOnly = false;
        try
        {
            rejection = gate.Check(call, RequestOpKind.Txn, request.Span, RequestCost.Txn(request.Span), out claims)
                ?? RequestValidation.Txn(request.Span, options.MaxTxnOps);
            if (rejection is null)
                isReadOnly = RequestValidation.IsReadOnly(request.Span);
        }
        catch (WireFormatException problem)
        {
            throw Malformed(problem);
        }
        if (rejection is not null)
            return Rejected(rejection);
        return isReadOnly ? ReadOnlyTxnAsync(call, request, isLong)
            : DisputedTxn.Find(request.Span) is not { } disputed ? gate.ProposeAsync(call, RequestKind.Txn, request, claims)
            : disputed.KeepsDeletedKey || (member.HasGoMember && disputed.PutsDeletedKey) ? Rejected(EtcdError.DuplicateKey)
            : gate.ProposeAsync(call, RequestKind.Txn, disputed.EncodeForLog(), claims);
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

    /// <summary>Throws if the bytes are not a well-formed CompactionRequest.</summary>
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

    /// <summary>Runs a Range, after the read barrier unless it is serializable. The caller must dispose the reply.</summary>
    /// <param name="request">Encoded RangeRequest; it must not change until the task completes.</param>
    /// <param name="isLong">Whether the request reads many keys, and so runs on the <see cref="ScanThreads"/>.</param>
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
        if (RequestValidation.Check(range) is { } rejection)
            return new ValueTask<RangeOutcome>(new RangeOutcome(rejection, null));
        ValueTask barrier = range.Serializable
            ? ValueTask.CompletedTask
            : member.ReadBarrierAsync(call.CancellationToken);
        // The barrier may open at any moment, so its state is read once and the code below uses that one value.
        bool isOpen = barrier.IsCompletedSuccessfully;
        // The common case, a single voter and a caller whose identity is already known, avoids an async state machine.
        AuthView view = member.Auth.Current;
        ValueTask<Identity> caller = isOpen && view.Enabled ? callers.ResolveAsync(call, view) : default;
        if (!isOpen)
            return FinishRangeAsync(call, request, barrier, caller: null, range.RangeEnd.IsEmpty, isLong);
        if (!caller.IsCompletedSuccessfully || isLong)
            return FinishRangeAsync(call, request, barrier, caller, range.RangeEnd.IsEmpty, isLong);
        return view.Enabled && view.CheckRead(caller.Result, range.Key, range.RangeEnd) is { } denied
            ? new ValueTask<RangeOutcome>(new RangeOutcome(denied, null))
            : OpenAsync(call, request, view);
    }

    /// <param name="caller">The identity lookup, if it has started; null if the barrier was closed, as the identity may change until it
    /// opens.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RangeOutcome> FinishRangeAsync(
        ServerCall call, ReadOnlyMemory<byte> request, ValueTask barrier, ValueTask<Identity>? caller, bool isOfOneKey, bool isLong)
    {
        await barrier;
        long openedAt = times.Now;
        await (caller ?? callers.ResolveAsync(call));
        if (isLong)
            await ScanThreads.Enter(call);
        else if (!isOfOneKey)
            WorkBatch.FinishEarly(); // Other readers of the same barrier should not have to wait for this range.
        // Users may have changed, or authentication been switched on, while the call waited for its thread.
        AuthView view = member.Auth.Current;
        Identity identity = await callers.ResolveAsync(call, view);
        return KeyPermissions.CheckRange(view, identity, request.Span) is { } denied
            ? new RangeOutcome(denied, null)
            : (await OpenAsync(call, request, view)) with { OpenedAt = openedAt };
    }

    private ValueTask<RangeOutcome> OpenAsync(ServerCall call, ReadOnlyMemory<byte> request, AuthView checkedAgainst)
    {
        FailPoint.Reach("authAfterReadCheck");
        if (member.Kv.Range(request.Span, out RangeReply? reply) is { } rejection)
            return new(new RangeOutcome(rejection, null));
        return ReferenceEquals(member.Auth.Current, checkedAgainst)
            ? new(new RangeOutcome(null, reply))
            : ConfirmAsync(call, request, reply!);
    }

    private async ValueTask<RangeOutcome> ConfirmAsync(ServerCall call, ReadOnlyMemory<byte> request, RangeReply reply)
    {
        if (await ReadRights.RecheckAsync(member, callers, call, RequestOpKind.Range, request) is not { } denied)
            return new RangeOutcome(null, reply);
        reply.Dispose();
        return new RangeOutcome(denied, null);
    }

    private async ValueTask<ApplyResult> ReadOnlyTxnAsync(ServerCall call, ReadOnlyMemory<byte> request, bool isLong)
    {
        long began = times.Now;
        // Leave the thread that reads the connection, because the transaction's ranges may take long.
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
            await ScanThreads.Enter(call);
        AuthView view = member.Auth.Current;
        Identity identity = await callers.ResolveAsync(call, view);
        if (view.Enabled && KeyPermissions.CheckTxn(view, identity, request.Span, member.Leases) is { } denied)
            return ApplyResult.Refused(denied);
        FailPoint.Reach("authAfterReadCheck");
        ApplyResult result = member.Kv.ReadOnlyTxn(request.Span);
        AuthView now = member.Auth.Current;
        if (ReferenceEquals(now, view) || await ReadRights.RecheckAsync(member, callers, call, RequestOpKind.Txn, request) is not { } lost)
            return result;
        result.Large?.Dispose();
        return ApplyResult.Refused(lost);
    }

    private static ValueTask<ApplyResult> Rejected(EtcdError rejection) => new(ApplyResult.Refused(rejection));

    private static RpcException Malformed(WireFormatException problem) => new(CallStatus.BadRequestMessage(problem.Message), problem);
}

/// <summary>The result of a Range: its reply, or the error that rejected it.</summary>
/// <param name="Reply">The reply, which the caller must dispose; null if the request was rejected.</param>
public readonly record struct RangeOutcome(EtcdError? Error, RangeReply? Reply)
{
    /// <summary>When the read barrier opened, as a value of <see cref="ReadTimes.Now"/>; 0 if the request was served without
    /// waiting.</summary>
    public long OpenedAt { get; init; }
}
