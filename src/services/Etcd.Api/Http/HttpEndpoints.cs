using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Api.V2;
using Etcd.Audit.Records;
using Etcd.Foundation.Health;
using Etcd.Foundation.Metrics;
using Etcd.Grpc.Server;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary>The HTTP side of the client and metrics listeners (docs/formats/api.md#http-endpoints).</summary>
public sealed class HttpEndpoints
{
    private readonly CheckEndpoints _checks;
    private readonly RequestPipeline _pipeline;
    private readonly MetricRegistry _metrics;
    private readonly ApiMetrics _api;
    private readonly AccessPolicy _access;
    private readonly V2Endpoints? _v2;
    private readonly HttpRoute[] _forMonitoring;
    private HttpRoute[] _forClients;

    /// <param name="v2">Null if the v2 API is switched off.</param>
    internal HttpEndpoints(
        IMember member, MemberProbe probe, RequestPipeline pipeline, Callers callers, Rights rights, MetricRegistry registry,
        ApiMetrics metrics, AccessPolicy access, V2Endpoints? v2, ApiOptions options)
    {
        (_pipeline, _metrics, _api, _access, _v2) = (pipeline, registry, metrics, access, v2);
        _checks = new CheckEndpoints(member, probe, metrics, () => SpaceWarnings.Of(member).Concat(options.Forecast()));
        HttpRoute[] health =
        [
            Open("/health", Verbs.Health, new HealthEndpoint(member, probe, metrics).HandleAsync),
            Open("/livez", Verbs.Health, _checks.LiveAsync, isPrefix: true),
            Open("/readyz", Verbs.Health, _checks.ReadyAsync, isPrefix: true),
        ];
        _forMonitoring = [.. health, Open("/metrics", Verbs.Metrics, context => WriteMetricsAsync(context, isForAdmin: false))];
        _forClients =
        [
            .. health,
            Open("/metrics", Verbs.Metrics, async context =>
            {
                if (context.Request.Query.ContainsKey("refresh"))
                    await member.Health.RefreshAsync(HealthChecks.RefreshPatience, TimeProvider.System);
                await WriteMetricsAsync(context, await rights.MayMonitorAsync(HttpCall.Of(context)));
            }),
            Open("/version", Verbs.Status, new VersionEndpoint(member).HandleAsync),
            Open("/debug/vars", Verbs.Debug, new DebugVars(member, callers, options.CommandLine).HandleAsync),
        ];
        if (options.EnableProfiles)
            Add([new ProfileEndpoints(member, callers, options.CommandLine, TimeProvider.System).Route]);
    }

    /// <summary>Metrics that name callers. <c>/metrics</c> adds them only on a client listener, and while authentication is on only for
    /// root and the role for monitoring.</summary>
    public MetricRegistry AdminMetrics { get; } = new();

    /// <summary>Every route of the client listeners.</summary>
    internal IEnumerable<HttpRoute> ClientRoutes => [.. _v2?.Routes ?? [], .. _forClients];

    /// <summary>What a client listener serves.</summary>
    public ListenerRole ForClients(bool servesGrpc) => new(servesGrpc, HandleClientAsync) { Quick = _v2?.Quick };

    /// <summary>Adds a check to <c>/readyz</c>, before the listeners open.</summary>
    /// <param name="findProblem">Returns null if the check passes.</param>
    public void AddReadinessCheck(string name, Func<string?> findProblem) => _checks.AddToReady(name, findProblem);

    /// <summary>Adds routes of the client listeners, before these start. The first route that serves a path gets it.</summary>
    public void Add(IEnumerable<HttpRoute> routes) => _forClients = [.. _forClients, .. routes];

    /// <summary>For metrics listeners: metrics and health, whatever the host and origin.</summary>
    public Task HandleMetricsAsync(HttpContext context) => ServeAsync(context, _forMonitoring);

    internal void WriteMetrics(IBufferWriter<byte> output, bool isForAdmin)
    {
        _metrics.WriteText(output);
        if (isForAdmin)
            AdminMetrics.WriteText(output);
    }

    /// <summary>These never wait for memory: they are how an operator learns that it is short.</summary>
    private static HttpRoute Open(string path, Verb verb, Func<HttpContext, Task> handler, bool isPrefix = false) =>
        new(path, call => handler(call.Context)) { Right = Rights.Anybody, Cost = Costs.Small, Verb = verb, IsPrefix = isPrefix };

    private Task HandleClientAsync(HttpContext context) =>
        _access.TryHandle(context, out Task answering) || (_v2 is not null && _v2.TryHandle(context, out answering))
            ? answering
            : ServeAsync(context, _forClients);

    private Task ServeAsync(HttpContext context, HttpRoute[] routes)
    {
        foreach (HttpRoute route in routes)
        {
            if (route.Serves(context.Request.Path))
                return route.ServeAsync(context, _pipeline);
        }
        return RequestTarget.RedirectOrRejectAsync(context);
    }

    private async Task WriteMetricsAsync(HttpContext context, bool isForAdmin)
    {
        _api.ScrapesRunning.Increment();
        try
        {
            context.Response.ContentType = MetricRegistry.TextContentType;
            WriteMetrics(context.Response.BodyWriter, isForAdmin);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            _api.Scrapes.With("200").Increment();
        }
        finally
        {
            _api.ScrapesRunning.Decrement();
        }
    }
}
