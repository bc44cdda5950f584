using Etcd.Api.Pipeline;
using Etcd.Api.Records;
using Etcd.Audit.Records;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>Requests that wait for changes: one event (long poll), or one after the other (<c>stream=true</c>)
/// (docs/formats/v2.md#watches).</summary>
internal sealed class KeyWatches(IMember member, V2Reply reply, V2Callers callers, V2Metrics metrics, CallAudit? audit) : IDisposable
{
    private readonly CancellationTokenSource _ending = new();

    /// <summary>Ends the requests that wait, perhaps without an event: the server stops, and clients ask another member.</summary>
    public Task EndAsync() => _ending.CancelAsync();

    /// <param name="key">As the client spelled it, which is what its permissions are compared with.</param>
    public async Task ServeAsync(HttpContext context, string key, Request request)
    {
        metrics.WatchRequests.Increment();
        var wake = new WakeSignal();
        if (member.V2.Watch(request.Path, request.Recursive, request.Stream, request.Since, wake.Set, out V2Watcher? watcher) is { } refusal)
        {
            V2Reply.WriteError(context, refusal);
            return;
        }
        try
        {
            reply.SetIndexes(context, watcher!.StartIndex);
            context.Response.ContentType = "application/json";
            PlainReply.ForbidBuffering(context.Response);
            var chunks = MessageChunks.TryStart(context);
            if (request.Stream)
                audit?.RecordStart(HttpCall.Of(context), Verbs.V2Watch);
            using CancellationTokenRegistration clientLeaves = context.RequestAborted.UnsafeRegister(static signal => ((WakeSignal)signal!).Set(), wake);
            using CancellationTokenRegistration serverStops = _ending.Token.UnsafeRegister(static signal => ((WakeSignal)signal!).Set(), wake);
            // When clients get the head, they know that the watch has begun.
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            await SendAsync(context, chunks, watcher, wake, () => callers.MayUseAsync(context, key, request.Recursive));
            chunks?.EndResponse();
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client left.
        }
        finally
        {
            watcher!.Remove();
        }
    }

    public void Dispose() => _ending.Dispose();

    private static void WriteNext(HttpContext context, MessageChunks? chunks, V2Watcher watcher)
    {
        if (!watcher.TryRead(out V2Event? happened))
            return;
        if (chunks is not null)
        {
            var length = new ByteCounter();
            V2Reply.WriteLine(length, happened, withNodes: true);
            chunks.BeginMessage(length.Count);
        }
        V2Reply.WriteLine(context.Response.BodyWriter, happened, withNodes: true);
        chunks?.EndMessage();
    }

    private async Task SendAsync(
        HttpContext context, MessageChunks? chunks, V2Watcher watcher, WakeSignal wake, Func<ValueTask<bool>> mayReadAsync)
    {
        CallMemory memory = HttpCall.Of(context).Memory;
        while (!context.RequestAborted.IsCancellationRequested && !_ending.IsCancellationRequested)
        {
            long unsentBytes = 0;
            // An event stays with its watcher, where it counts, until it can be written.
            while (watcher.NextBytes is > 0 and var bytes)
            {
                await memory.ReserveAsync(unsentBytes + bytes > V2Reply.ShortBytes ? Math.Max(bytes, V2Reply.ShortBytes) : 0);
                // A change of users is visible before any later event is. The client's next request is told why the watch ended.
                if (!member.IsReady || !await mayReadAsync())
                    return;
                WriteNext(context, chunks, watcher);
                unsentBytes += bytes;
                if (unsentBytes > CallMemory.SmallBodyBytes)
                {
                    // Only a large event keeps its memory until it is sent: the others count in the backlog.
                    if (bytes <= CallMemory.SmallBodyBytes)
                        memory.Release();
                    await memory.FlushAsync(unsentBytes);
                    unsentBytes = 0;
                }
                memory.Release();
            }
            if (unsentBytes > 0)
                await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            if (watcher.IsFinished)
                return;
            await wake.WaitAsync();
        }
    }
}
