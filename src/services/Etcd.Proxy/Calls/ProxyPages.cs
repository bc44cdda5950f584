using System.Text.Json;
using Etcd.Client;
using Etcd.Foundation.Files;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Proxy.Calls.Watching;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.Calls;

/// <summary>What a gRPC proxy answers to HTTP requests: metrics and health, of the cluster and of itself.</summary>
/// <param name="members">For <c>/metrics</c>, which a member writes.</param>
/// <param name="membersUseTls">Also those whose endpoint has no scheme.</param>
internal sealed class ProxyPages(EtcdClient cluster, HttpMessageInvoker members, bool membersUseTls, MetricRegistry registry)
{
    private static readonly TimeSpan s_readLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_watchLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_metricsLimit = TimeSpan.FromSeconds(10);
    private static readonly RangeRequest s_anyRead = new() { Key = ByteString.CopyFromUtf8("a") };

    public Task HandleAsync(HttpContext context) => context.Request.Path.Value switch
    {
        "/metrics" => PassMetricsAsync(context),
        "/proxy/metrics" => WriteMetricsAsync(context),
        "/health" => AnswerHealthAsync(context, FindReadProblemAsync),
        "/proxy/health" => AnswerHealthAsync(context, FindProblemAsync),
        _ => PlainReply.NotFoundAsync(context),
    };

    private async Task WriteMetricsAsync(HttpContext context)
    {
        context.Response.ContentType = MetricRegistry.TextContentType;
        registry.WriteText(context.Response.BodyWriter);
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    /// <summary>The metrics of the first member that answers.</summary>
    private async Task PassMetricsAsync(HttpContext context)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        limit.CancelAfter(s_metricsLimit);
        foreach (string endpoint in cluster.Endpoints.Where(static endpoint => !endpoint.StartsWith("unix", StringComparison.Ordinal)))
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(UrlOf(endpoint), "/metrics"));
                using HttpResponseMessage answer = await members.SendAsync(request, limit.Token);
                await answer.EnsureSuccessStatusCode().Content.LoadIntoBufferAsync(InputLimit.Response.MaxBytes, limit.Token);
                byte[] text = await answer.Content.ReadAsByteArrayAsync(limit.Token);
                await PlainReply.BodyAsync(context, "text/plain; version=0.0.4", text);
                return;
            }
            catch (Exception problem) when (problem is HttpRequestException or IOException or OperationCanceledException && !context.RequestAborted.IsCancellationRequested)
            {
                // The next may answer.
            }
        }
        await PlainReply.ErrorAsync(context, StatusCodes.Status500InternalServerError, "Internal server error");
    }

    /// <summary>An endpoint without a scheme is spoken to as the calls are.</summary>
    private Uri UrlOf(string endpoint) => new(endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : $"{(membersUseTls ? "https" : "http")}://{endpoint}");

    private static async Task AnswerHealthAsync(HttpContext context, Func<CancellationToken, Task<string?>> findProblemAsync)
    {
        if (!HttpMethods.IsGet(context.Request.Method))
        {
            context.Response.Headers.Allow = HttpMethods.Get;
            await PlainReply.ErrorAsync(context, StatusCodes.Status405MethodNotAllowed, "Method Not Allowed");
        }
        else if (await findProblemAsync(context.RequestAborted) is { } problem)
        {
            await PlainReply.ErrorAsync(context, StatusCodes.Status503ServiceUnavailable, $$"""{"health":"false","reason":"{{JsonEncodedText.Encode(problem)}}"}""");
        }
        else
        {
            await PlainReply.TextAsync(context, """{"health":"true","reason":""}""");
        }
    }

    /// <returns>Null if a member with a quorum answers.</returns>
    private async Task<string?> FindReadProblemAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_readLimit);
        try
        {
            await cluster.Kv.RangeAsync(s_anyRead, limit.Token);
            return null;
        }
        catch (EtcdClientException refusal)
        {
            // A member that refuses the caller is healthy.
            return refusal.Is(EtcdError.PermissionDenied) || refusal.Is(EtcdError.UserEmpty) ? null : "GET ERROR:" + refusal.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return "GET ERROR:context deadline exceeded";
        }
    }

    private async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        if (await FindReadProblemAsync(cancellationToken) is { } problem)
            return problem;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_watchLimit);
        try
        {
            await using IStreamCall<RawMessage, RawMessage> stream = await cluster.Invoker.OpenStreamAsync(RawMessage.Method(UpstreamWatch.Path), CallOptions.Default, limit.Token);
            await stream.WriteAsync(new RawMessage(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = s_anyRead.Key } }.ToByteArray()), limit.Token);
            await stream.ReadAsync(limit.Token);
            return null;
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return "WATCH TIMEOUT";
        }
    }
}
