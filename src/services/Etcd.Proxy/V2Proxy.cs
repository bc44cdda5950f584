using System.Buffers;
using Etcd.Foundation.GoText;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Http;
using Etcd.Proxy.Forwarding;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy;

/// <summary>Passes requests on to the members of a cluster, to one after the other until one answers (docs/formats/v2.md#proxy).</summary>
public sealed class V2Proxy : IAsyncDisposable
{
    private const string OwnConfiguration = "/v2/config/local/proxy", Metrics = "/metrics";

    private readonly ProxyOptions _options;
    private readonly MemberDirectory _directory;
    private readonly Forwarder _forwarder;
    private readonly MetricRegistry _registry;
    private readonly ProxyMetrics _metrics;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly CancellationTokenSource _stopping = new();
    private Task _refreshing = Task.CompletedTask;

    /// <param name="upstream">Dials the members; follows no redirects. Stays the caller's.</param>
    /// <param name="findAsync">The members' client URLs; empty if no member answers.</param>
    /// <param name="registry">Gets the proxy's metrics, and is served.</param>
    public V2Proxy(
        ProxyOptions options, HttpMessageInvoker upstream, Func<CancellationToken, Task<IReadOnlyList<string>>> findAsync, MetricRegistry registry, TimeProvider clock, Logger log)
    {
        (_options, _registry, _clock, _log) = (options, registry, clock, log.For("httpproxy"));
        _directory = new MemberDirectory(findAsync, options, clock, _log);
        _forwarder = new Forwarder(upstream);
        _metrics = new ProxyMetrics(registry);
    }

    /// <summary>Looks for the members for the first time, and then again and again.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _directory.RefreshAsync(cancellationToken);
        _refreshing = _directory.RunAsync(_stopping.Token);
    }

    public Task HandleAsync(HttpContext context) => context.Request.Path.Value switch
    {
        Metrics => AnswerMetricsAsync(context),
        // Compat: not even HEAD.
        _ when _options.IsReadOnly && !HttpMethods.IsGet(context.Request.Method) => RefuseWriteAsync(context),
        OwnConfiguration => AnswerConfigurationAsync(context),
        _ => ForwardAsync(context),
    };

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _refreshing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task ForwardAsync(HttpContext context)
    {
        string method = ProxyMetrics.MethodOf(context);
        _metrics.Requests.With(method).Increment();
        if (await Forwarder.ReadBodyAsync(context, _options.MaxBodyBytes, "; raise the proxy's --max-request-bytes") is not { } body)
            return;
        long started = _clock.GetTimestamp();
        MemberEndpoint[] endpoints = _directory.Available;
        if (endpoints.Length == 0)
        {
            await DropAsync(context, StatusCodes.Status503ServiceUnavailable, "zero endpoints currently available", "zero_endpoints");
            return;
        }
        foreach (MemberEndpoint endpoint in endpoints)
        {
            if (await TryAskAsync(context, body, endpoint) is not { } answer)
                continue;
            using (answer)
            {
                _metrics.Duration.With(method).Observe(_clock.GetElapsedTime(started).TotalSeconds);
                _metrics.Handled.With(method, ((int)answer.StatusCode).ToString()).Increment();
                await Forwarder.CopyAsync(answer, context);
            }
            return;
        }
        await DropAsync(context, StatusCodes.Status502BadGateway, $"unable to get response from {endpoints.Length} endpoint(s)", "failed_getting_response");
    }

    /// <returns>Null if the member does not answer.</returns>
    private async Task<HttpResponseMessage?> TryAskAsync(HttpContext context, byte[] body, MemberEndpoint endpoint)
    {
        try
        {
            return await _forwarder.SendAsync(context.Request, body, RawTarget.Join(endpoint.Url, RawTarget.Of(context)), context.RequestAborted);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or OperationCanceledException && !context.RequestAborted.IsCancellationRequested)
        {
            _metrics.Dropped.With(ProxyMetrics.MethodOf(context), "failed_sending_request").Increment();
            _log.Info("failed to direct request", ("url", endpoint.Text), ("error", (exception.InnerException ?? exception).Message));
            _log.Info("marked endpoint unavailable", ("endpoint", endpoint.Text), ("for", _options.FailureWait));
            endpoint.MarkFailed();
            return null;
        }
    }

    private Task DropAsync(HttpContext context, int status, string message, string reason)
    {
        _metrics.Dropped.With(ProxyMetrics.MethodOf(context), reason).Increment();
        _log.Info(message);
        return Forwarder.RefuseAsync(context, status, "httpproxy: " + message);
    }

    private static Task RefuseWriteAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status501NotImplemented;
        context.Response.ContentLength = 0;
        return Task.CompletedTask;
    }

    private Task AnswerMetricsAsync(HttpContext context)
    {
        var text = new ArrayBufferWriter<byte>();
        _registry.WriteText(text);
        return PlainReply.BodyAsync(context, MetricRegistry.TextContentType, text.WrittenMemory);
    }

    /// <summary>Compat: the JSON goes as plain text.</summary>
    private Task AnswerConfigurationAsync(HttpContext context)
    {
        if (!HttpMethods.IsGet(context.Request.Method))
            return PlainReply.MethodNotAllowedAsync(context, HttpMethods.Get);
        var json = new ArrayBufferWriter<byte>();
        GoJson.WriteAscii(json, "{\"endpoints\":["u8);
        string separator = "";
        foreach (MemberEndpoint endpoint in _directory.Available)
        {
            GoJson.WriteAscii(json, System.Text.Encoding.ASCII.GetBytes(separator));
            GoJson.WriteString(json, endpoint.Text);
            separator = ",";
        }
        GoJson.WriteAscii(json, "]}\n"u8);
        return PlainReply.BodyAsync(context, PlainReply.PlainText, json.WrittenMemory);
    }
}
