using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Api.Watching;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;
using Etcd.Store.Watch;
using Google.Protobuf;

namespace Etcd.Api.Recipes;

/// <summary>The key-value service as a client inside this process sees it, in the name of a call's caller.</summary>
/// <remarks>Refusals are thrown as <see cref="EtcdException"/>.</remarks>
/// <param name="stopping">Ends the wait for a lock or a leadership, with the error that clients retry at another member.</param>
internal sealed class InProcessKv(IMember member, KvRequests requests, Callers callers, CancellationToken stopping)
{
    /// <summary>What a recipe adds to a name to make a key: a slash and a lease id in hex.</summary>
    private const int KeySuffixBytes = 17;

    /// <inheritdoc cref="IMember.IsFenced"/>
    public bool IsFenced => member.IsFenced;

    /// <returns>The answer, its header with nothing but the revision.</returns>
    public async ValueTask<TxnResponse> TxnAsync(ServerCall call, TxnRequest request)
    {
        ApplyResult result = await requests.TxnAsync(call, request.ToByteArray());
        // As in the pipeline, a member that lags may not know the right yet.
        if (result.Error is { } denied && Rights.MayBeOutdated(denied))
        {
            await member.ReadBarrierAsync(call.CancellationToken);
            result = await requests.TxnAsync(call, request.ToByteArray());
        }
        result = Checked(result);
        TxnResponse response = TxnResponse.Parser.ParseFrom(result.TakeBody().Span);
        response.Header = new ResponseHeader { Revision = result.Revision };
        return response;
    }

    /// <returns>The revision of the deletion, or the current one if there was no such key.</returns>
    public async ValueTask<long> DeleteAsync(ServerCall call, ByteString key)
    {
        var request = new DeleteRangeRequest { Key = key };
        return Checked(await requests.DeleteRangeAsync(call, request.ToByteArray())).Revision;
    }

    /// <returns>The answer, its header with nothing but the revision.</returns>
    public async ValueTask<RangeResponse> RangeAsync(ServerCall call, RangeRequest request)
    {
        using RangeReply reply = await OpenRangeAsync(call, request);
        var body = new ArrayBufferWriter<byte>();
        while (reply.WriteNext(body, int.MaxValue))
        {
        }
        RangeResponse response = RangeResponse.Parser.ParseFrom(body.WrittenSpan);
        response.Header = new ResponseHeader { Revision = reply.Revision };
        return response;
    }

    /// <returns>The answer where it lies in the store; the caller disposes of it.</returns>
    public async ValueTask<RangeReply> OpenRangeAsync(ServerCall call, RangeRequest request)
    {
        RangeOutcome outcome = await requests.RangeAsync(call, request.ToByteArray());
        return outcome.Error is { } refusal ? throw new EtcdException(refusal) : outcome.Reply!;
    }

    /// <summary>All events of a key or range from a revision on, until the caller stops or its call ends.</summary>
    /// <param name="rangeEnd">Empty: only the key.</param>
    /// <exception cref="EtcdException">History from that revision on is gone, or the call's caller may not read the range (any more).</exception>
    /// <exception cref="RpcException">The key is longer than those of the call's own name, and there is no memory for it.</exception>
    public async IAsyncEnumerable<KeyEvent> WatchAsync(ServerCall call, ByteString key, ByteString rangeEnd, long startRevision)
    {
        (AuthView rights, WatchOwner? owner) = await RequireReadAsync(call, owner: null, key, rangeEnd);
        var wake = new WakeSignal();
        using WatchStream stream = member.Kv.Watches.OpenStream(wake.Set);
        if (call.Method.IsStreaming)
            stream.CutOff = () => call.Abort(EtcdError.EventsReadTooSlowly);
        await using CancellationTokenRegistration ending = call.CancellationToken.UnsafeRegister(static wake => ((WakeSignal)wake!).Set(), wake);
        await using CancellationTokenRegistration stop = stopping.UnsafeRegister(static wake => ((WakeSignal)wake!).Set(), wake);
        // Costs.Parked includes this watch. A waiter must not lose its place because other clients have taken the memory since.
        bool isReserved = key.Length <= call.Message.Length + KeySuffixBytes;
        stream.Create(new WatchCreate(key.Memory, rangeEnd.Memory, startRevision, WatchId: 0, WatchFlags.None) { IsReserved = isReserved });
        while (true)
        {
            while (stream.TryRead(out WatchPiece piece))
            {
                if (piece.CancelReason == EtcdError.TooManyWatches)
                    throw new RpcException(new GrpcStatus(StatusCode.ResourceExhausted, EtcdError.TooManyWatches));
                if (piece.Canceled)
                    throw new EtcdException(EtcdError.Compacted);
                if (piece.Stored is not null)
                {
                    await ScanThreads.EnterFor(piece.EventCount, call);
                    piece = stream.Measure(piece);
                }
                for (int i = 0; i < piece.EventCount; i++)
                {
                    // As in WatchGuard, this comes after the piece was taken. Each event may be a message that waits for a slow client.
                    if (!ReferenceEquals(rights, member.Auth.Current))
                        (rights, owner) = await RequireReadAsync(call, owner, key, rangeEnd);
                    yield return piece.Stored is { } stored ? KeyEvent.NextOf(stored) : KeyEvent.Of(piece.Event(i));
                }
            }
            if (stopping.IsCancellationRequested && !call.Method.IsStreaming)
                throw new RpcException(EtcdError.NotReady);
            await wake.WaitAsync();
            call.CancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <param name="owner">Null until the watch has been checked with authentication on.</param>
    /// <returns>The rights that were looked at, and the owner for the next check.</returns>
    private async ValueTask<(AuthView Rights, WatchOwner? Owner)> RequireReadAsync(
        ServerCall call, WatchOwner? owner, ByteString key, ByteString rangeEnd)
    {
        AuthView view = member.Auth.Current;
        EtcdError? refusal;
        if (!view.Enabled)
        {
            refusal = PasswordPort.Check(call, view);
        }
        else if (owner is not null)
        {
            refusal = owner.Check(view, key.Span, rangeEnd.Span);
        }
        else
        {
            Identified caller = await WatchOwner.IdentifyAsync(member, callers, call);
            (refusal, view, owner) = (caller.CheckRead(call, key.Span, rangeEnd.Span), caller.View, caller.Owner);
        }
        return refusal is null ? (view, owner) : throw new EtcdException(refusal);
    }

    private static ApplyResult Checked(ApplyResult result) => result.Error is { } refusal ? throw new EtcdException(refusal) : result;
}
