using Etcd.Foundation.Threading;
using Etcd.Http;
using Etcd.Protocol.Rpc;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary><c>/v2/keys</c>, whatever the request looks like. Most are answered by <see cref="QuickKeys"/> before they get here.</summary>
/// <param name="maxLargeBytes">Of the large forms, and of the large answers, that are served at once.</param>
internal sealed class KeysEndpoint(V2Reply reply, KeyCalls calls, V2Callers callers, KeyWatches watches, long maxLargeBytes, TimeProvider clock)
{
    private const string Allowed = "HEAD,GET,PUT,POST,DELETE";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly MemoryLine _forms = new(maxLargeBytes), _answers = new(maxLargeBytes);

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
        long formBytes = V2Form.HasForm(context.Request) ? context.Request.ContentLength ?? 0 : 0;
        using MemoryTurn formTurn = await _forms.TakeTurnAsync(formBytes, context.RequestAborted);
        V2Form form = await V2Form.ReadAsync(context.Request, query);
        if (KeyRequest.TryParse(context.Request.Method, key, form, clock.UnixNanoseconds(), out KeyRequest? parsed) is { } refusal)
        {
            V2Reply.WriteError(context, refusal);
            return;
        }
        Request request = parsed!.Request;
        if (!await callers.MayUseAsync(context, key, request.Recursive))
        {
            V2Reply.WriteError(context, new V2Error(V2ErrorCode.Unauthorized, "Insufficient credentials", Index: 0));
            return;
        }
        if (request is { Method: "GET", Wait: true, Quorum: false })
        {
            await watches.ServeAsync(context, request);
            return;
        }
        long answerBytes = calls.AnswerBytes(request);
        using MemoryTurn answerTurn = await _answers.TakeTurnAsync(answerBytes, context.RequestAborted);
        V2Result result = await calls.RunAsync(request, context.RequestAborted);
        if (result.Event is { } done)
            reply.WriteEvent(context, done, parsed.ShowsNodes(done));
        else
            V2Reply.WriteError(context, result.Error ?? KeyCalls.Unanswered);
        if (MemoryLine.IsLarge(answerBytes))
            await SendAsync(context);
    }

    /// <summary>Waits until the answer has left our memory. A slow client loses it if it holds others up.</summary>
    private async Task SendAsync(HttpContext context)
    {
        Task sending = context.Response.BodyWriter.FlushAsync(context.RequestAborted).AsTask();
        while (!sending.IsCompleted)
        {
            await sending.WaitAsync(s_patience, clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!sending.IsCompleted && _answers.Count > 0)
                context.Abort();
        }
        await sending;
    }
}
