using System.Buffers;
using System.Text.RegularExpressions;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Http;
using Etcd.Proxy.Forwarding;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.DiscoveryServing;

/// <summary>Makes tokens under which the first members of new clusters find each other (docs/formats/v2.md#discovery-service): the protocol
/// of discovery.etcd.io.</summary>
/// <remarks><code>
/// GET    /new?size=N                   PREFIX/TOKEN
/// GET    /TOKEN, /TOKEN/_config/size   ┐
/// PUT    /TOKEN/MEMBER                 │ handed on to the store, whose answers come back as they are
/// DELETE /TOKEN/MEMBER                 ┘
/// GET    /health                       makes a token and deletes it
/// </code></remarks>
public sealed partial class DiscoveryService
{
    private const int DefaultSize = 3;

    private readonly DiscoveryOptions _options;
    private readonly TokenStore _store;
    private readonly MetricRegistry _registry;
    private readonly MetricFamily<Counter> _requests;
    private readonly Logger _log;

    /// <param name="backing">Dials the store; follows no redirects. Stays the caller's.</param>
    /// <param name="registry">Gets the service's metrics, and is served.</param>
    public DiscoveryService(DiscoveryOptions options, HttpMessageInvoker backing, MetricRegistry registry, Logger log)
    {
        (_options, _registry, _log) = (options, registry, log.For("discovery"));
        _store = new TokenStore(options, backing);
        _requests = registry.AddCounterFamily("etcd_discovery_requests_total", "Requests by what they were for and by the status of the answer.", "endpoint", "code");
    }

    public async Task HandleAsync(HttpContext context)
    {
        string endpoint = await AnswerAsync(context);
        _requests.With(endpoint, context.Response.StatusCode.ToString()).Increment();
    }

    /// <returns>What the metrics call it.</returns>
    private async Task<string> AnswerAsync(HttpContext context)
    {
        string path = context.Request.Path.Value ?? "/";
        switch (path)
        {
            case "/new":
                await AnswerNewAsync(context);
                return "new";
            case "/health":
                await AnswerHealthAsync(context);
                return "health";
            case "/metrics":
                var text = new ArrayBufferWriter<byte>();
                _registry.WriteText(text);
                await PlainReply.BodyAsync(context, MetricRegistry.TextContentType, text.WrittenMemory);
                return "metrics";
            case "/robots.txt":
                await PlainReply.TextAsync(context, "User-agent: *\nDisallow: /");
                return "other";
            case "/":
                await PlainReply.TextAsync(context, "An etcd discovery service. GET /new?size=3 answers the URL for the --discovery flag of three new members.\n");
                return "other";
            case var _ when TokenPath().Match(path) is { Success: true } match:
                await AnswerTokenAsync(context, match);
                return "token";
            default:
                await PlainReply.NotFoundAsync(context);
                return "other";
        }
    }

    private async Task AnswerNewAsync(HttpContext context)
    {
        string? asked = context.Request.Query["size"];
        if (string.IsNullOrEmpty(asked) && context.Request.HasFormContentType)
        {
            // Any client may ask, and a form may be gigabytes long.
            if (await Forwarder.ReadBodyAsync(context, Forwarder.SmallBodyBytes) is not { } body)
                return;
            context.Request.Body = new MemoryStream(body);
            asked = (await context.Request.ReadFormAsync(context.RequestAborted))["size"];
        }
        int size = DefaultSize;
        if (!string.IsNullOrEmpty(asked) && !int.TryParse(asked, out size))
        {
            await PlainReply.ErrorAsync(context, StatusCodes.Status400BadRequest, $"strconv.Atoi: parsing \"{asked}\": invalid syntax");
            return;
        }
        if (size < 1)
        {
            await PlainReply.ErrorAsync(context, StatusCodes.Status400BadRequest, $"size={size}: a cluster begins with one member or more");
            return;
        }
        string token = NewToken();
        try
        {
            await _store.CreateAsync(token, size, context.RequestAborted);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException)
        {
            _log.Warn("failed to make a token", LogField.Error(exception));
            await PlainReply.ErrorAsync(context, StatusCodes.Status400BadRequest, "Unable to generate token");
            return;
        }
        _log.Info("New cluster created", ("token", token), ("size", size));
        string prefix = _options.Prefix.Length > 0 ? _options.Prefix.TrimEnd('/') : $"{context.Request.Scheme}://{context.Request.Host}";
        await PlainReply.TextAsync(context, $"{prefix}/{token}");
    }

    private async Task AnswerHealthAsync(HttpContext context)
    {
        string failed = "health failed to setupToken", token = NewToken();
        try
        {
            await _store.CreateAsync(token, DefaultSize, context.RequestAborted);
            failed = "health failed to deleteToken";
            await _store.DeleteAsync(token, context.RequestAborted);
            await PlainReply.TextAsync(context, "OK");
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException)
        {
            _log.Warn(failed, LogField.Error(exception));
            await PlainReply.ErrorAsync(context, StatusCodes.Status400BadRequest, failed);
        }
    }

    private async Task AnswerTokenAsync(HttpContext context, Match path)
    {
        if (!IsAllowed(context.Request.Method, path.Groups["below"].Value))
        {
            context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return;
        }
        if (await Forwarder.ReadBodyAsync(context, Forwarder.SmallBodyBytes) is not { } body)
            return;
        try
        {
            using HttpResponseMessage answer = await _store.ForwardAsync(context.Request, body, path.Value[1..] + context.Request.QueryString, context.RequestAborted);
            await Forwarder.CopyAsync(answer, context);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException && !context.Response.HasStarted)
        {
            _log.Warn("the store does not answer", LogField.Error(exception));
            await PlainReply.ErrorAsync(context, StatusCodes.Status500InternalServerError, "");
        }
    }

    /// <summary>A client that knows a token may add and remove members, but not delete the token or change its size.</summary>
    private static bool IsAllowed(string method, string below) => below switch
    {
        "" or "/" => HttpMethods.IsGet(method) || HttpMethods.IsPut(method),
        "/_config/size" => HttpMethods.IsGet(method),
        _ => HttpMethods.IsGet(method) || HttpMethods.IsPut(method) || HttpMethods.IsDelete(method),
    };

    private static string NewToken() => Convert.ToHexStringLower(SecureRandom.GetBytes(16));

    [GeneratedRegex(@"^/[a-f0-9]{32}(?<below>/_config/size|/[^/]*)?$", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex TokenPath();
}
