using System.Runtime.CompilerServices;
using Etcd.Api.Admission;
using Etcd.Api.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Api.Pipeline;

/// <summary>Takes every client request through the same steps: identify and authorize the caller, apply rate limits, announce the call to a
/// blocking audit log, reserve memory, run the handler, and record the result (docs/internals/pipeline.md).</summary>
internal sealed class RequestPipeline(IMember member, RateLimiter limits, CallRecorder recorder, CallRecords records)
{
    /// <inheritdoc cref="CallRecords.Audit"/>
    public CallAudit? Audit => records.Audit;

    /// <summary>Runs a call through the pipeline. The transport records the call and releases its memory once the status is
    /// final.</summary>
    public ValueTask<GrpcStatus> RunAsync(Route route, Call call)
    {
        ValueTask<EtcdError?> denial = AuthorizeAsync(route, call);
        if (!denial.IsCompletedSuccessfully)
            return RunStepsAsync(route, call, denial, known: null);
        if (denial.Result is var denied && (denied is not null || limits.Counts(route) || records.Blocking is not null))
            return RunStepsAsync(route, call, new ValueTask<EtcdError?>(denied), known: null);
        // Nearly all calls have nothing to wait for here, so this path avoids an async state machine.
        Need need = route.Cost(call);
        return need.IsNothing ? route.RunAsync(call) : RunStepsAsync(route, call, denial: default, need);
    }

    /// <summary>Runs a plain HTTP request through the pipeline, then releases its memory and records it.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ServeAsync(Route route, Call call, Func<Call, GrpcStatus, Task> reject)
    {
        GrpcStatus status = CallStatus.Broken;
        call.Start();
        try
        {
            try
            {
                status = await RunAsync(route, call);
            }
            catch (EtcdException rejection)
            {
                status = rejection.Error;
            }
            catch (Foundation.CorruptException)
            {
                status = EtcdError.DatabaseDamaged;
            }
            if (!status.IsOk)
                await reject(call, status);
        }
        catch (OperationCanceledException)
        {
            status = CallStatus.Canceled;
            throw;
        }
        catch (Foundation.InvariantException broken)
        {
            member.Stop(broken);
            throw;
        }
        finally
        {
            call.ReleaseMemory();
            recorder.Record(call, status);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> RunStepsAsync(Route route, Call call, ValueTask<EtcdError?> denial, Need? known)
    {
        if (await denial is { } denied && await ConfirmAsync(route, call, denied) is { } confirmed)
            return confirmed;
        using RateLimiter.Admission? admission = limits.Admit(route, call);
        if (admission?.Rejection is { } tooFast)
            return tooFast;
        if (records.Blocking is { } audit && await audit.AnnounceAsync(call, route.VerbFor(call)) is { } unrecorded)
            return unrecorded;

        Need need = known ?? route.Cost(call);
        if (need.Kind == NeedKind.Parked)
            return call.Memory.TryPark(need.Bytes) ? await route.RunAsync(call) : call.WhyNoSession(EtcdError.TooManyLargeRequests);
        for (long reserved = 0; need.Bytes >= 2 * reserved && need.Bytes > CallMemory.TinyBytes;)
        {
            ValueTask reserving = call.Memory.ReserveAsync(need.Bytes - reserved);
            bool waits = !reserving.IsCompleted;
            await reserving;
            // The data to be read may grow while the request waits. If the cost has doubled, the loop reserves more memory.
            (reserved, need) = (need.Bytes, waits ? route.Cost(call) : need);
        }

        call.IsScan = need.Kind == NeedKind.Scan;
        if (need.Kind != NeedKind.Whole || need.Bytes <= CallMemory.SmallBodyBytes)
            return await route.RunAsync(call);
        await ScanThreads.Enter(call);
        GrpcStatus status = await route.RunAsync(call);
        long bytes = call.ResponseBytes > 0 ? call.ResponseBytes : need.Bytes;
        if (status.IsOk && bytes > CallMemory.SmallBodyBytes)
            await call.Memory.FlushAsync(bytes);
        return status;
    }

    private ValueTask<EtcdError?> AuthorizeAsync(Route route, Call call) =>
        call.Connection.NeedsAuthentication ? AuthorizeAtPasswordPortAsync(route, call) : route.Right(call);

    /// <summary>Authorizes a call on a port that requires authentication. The port is checked after the permission, because the permission
    /// check admits everyone if authentication was turned off since the call began.</summary>
    private async ValueTask<EtcdError?> AuthorizeAtPasswordPortAsync(Route route, Call call) =>
        await route.Right(call) ?? PasswordPort.Check(call, member.Auth.Current);

    /// <summary>Checks a denial again after this member has caught up.</summary>
    /// <remarks>A client treats a denial as final but retries on another member after a timeout, so a stale denial is worse.</remarks>
    private async ValueTask<EtcdError?> ConfirmAsync(Route route, Call call, EtcdError denied)
    {
        if (!Rights.MayBeOutdated(denied) || !member.IsReady || !(member.HasLeader || route.NeedsLeader)
            || Rights.IsSerializable(route, call))
        {
            return denied;
        }
        await member.ReadBarrierAsync(call.CancellationToken);
        return await AuthorizeAsync(route, call);
    }
}
