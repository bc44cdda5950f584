using Etcd.Api.Pipeline;
using Etcd.Foundation;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Rpc;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary><c>/v2/keys</c>, whatever the request looks like. Most are answered by <see cref="QuickKeys"/> before they get here.</summary>
internal sealed class KeysEndpoint(V2Reply reply, KeyCalls calls, V2Callers callers, KeyWatches watches, TimeProvider clock)
{
    private const string Allowed = "HEAD,GET,PUT,POST,DELETE";

    public static V2Error Unauthorized { get; } = new(V2ErrorCode.Unauthorized, "Insufficient credentials", Index: 0);

    /// <param name="key">Decoded path after <c>/v2/keys</c>.</param>
    /// <param name="query">Of the request target, without its question mark.</param>
    public async Task HandleAsync(HttpContext context, string key, string query)
    {
        // Compat: methods are case-sensitive.
        if (context.Request.Method is not ("HEAD" or "GET" or "PUT" or "POST" or "DELETE"))
        {
            await PlainReply.MethodNotAllowedAsync(context, Allowed);
            return;
        }
        reply.SetClusterId(context);
        V2Body body = V2Form.HasForm(context.Request) ? await V2Body.ReceiveAsync(context, V2Form.MaxBytes) : default;
        var form = V2Form.Read(body, query);
        if (KeyRequest.TryParse(context.Request.Method, key, form, clock.UnixNanoseconds(), out KeyRequest? parsed) is { } refusal)
        {
            V2Reply.WriteError(context, refusal);
            return;
        }
        Request request = parsed!.Request;
        if (!await callers.MayUseAsync(context, key, request.Recursive))
        {
            V2Reply.WriteError(context, Unauthorized);
            return;
        }
        if (request is { Method: "GET", Wait: true, Quorum: false })
        {
            HttpCall.Of(context).Memory.Release();
            await watches.ServeAsync(context, key, request);
            return;
        }
        CallMemory memory = HttpCall.Of(context).Memory;
        long cost = V2Reply.CostOf(calls.AnswerBytes(request));
        await memory.ReserveAsync(cost);
        V2Result result = await RunAsync(context, request);
        await memory.ReserveAsync(V2Reply.CostOf(result, cost));
        if (result.Event is { } done)
            reply.WriteEvent(context, done, parsed.ShowsNodes(done));
        else
            V2Reply.WriteError(context, result.Error ?? KeyCalls.Unanswered);
        if (context.Response.ContentLength is > CallMemory.SmallBodyBytes and long bytes)
            await memory.FlushAsync(bytes);
    }

    /// <summary>Authentication may have been enabled while the request waited for memory, or in entries that are not applied
    /// here.</summary>
    private async ValueTask<V2Result> RunAsync(HttpContext context, Request request)
    {
        if (await callers.CatchUpAsync(request, context.RequestAborted) is { } failure)
            return failure;
        return await callers.PassesV3Async(context, V2Right.Keys) ? await calls.RunAsync(request, HttpCall.Of(context)) : Unauthorized;
    }
}
