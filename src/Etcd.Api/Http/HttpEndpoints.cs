using Etcd.Api.Gateway;
using Etcd.Api.V2;
using Etcd.Foundation.Metrics;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary>The HTTP side of the client and metrics listeners (docs/formats/api.md#http-endpoints).</summary>
public sealed class HttpEndpoints
{
    private readonly RootCheck _root;
    private readonly MetricRegistry _metrics;
    private readonly ApiMetrics _api;
    private readonly HealthEndpoint _health;
    private readonly CheckEndpoints _checks;
    private readonly VersionEndpoint _version;
    private readonly DebugVars _debugVars;
    private readonly ProfileEndpoints? _profiles;
    private readonly AccessPolicy _access;
    private readonly V2Endpoints? _v2;
    private readonly JsonGateway? _gateway;

    /// <param name="v2">Null if the v2 API is switched off.</param>
    /// <param name="gateway">Null if it is switched off.</param>
    internal HttpEndpoints(
        IMember member, MetricRegistry registry, ApiMetrics metrics, AccessPolicy access, RootCheck root, V2Endpoints? v2,
        JsonGateway? gateway, ApiOptions options)
    {
        (_root, _v2, _gateway) = (root, v2, gateway);
        (_metrics, _api) = (registry, metrics);
        _access = access;
        var probe = new MemberProbe(member);
        _health = new HealthEndpoint(member, probe, metrics);
        _checks = new CheckEndpoints(member, probe, metrics, () => SpaceWarnings.Of(member).Concat(options.Forecast()));
        _version = new VersionEndpoint(member);
        _debugVars = new DebugVars(member, root, options.CommandLine);
        _profiles = options.EnableProfiles ? new ProfileEndpoints(member, root, options.CommandLine, TimeProvider.System) : null;
    }

    /// <summary>Metrics that name callers. <c>/metrics</c> adds them only for those who may read all keys: on a client listener, and for
    /// root while authentication is on.</summary>
    public MetricRegistry AdminMetrics { get; } = new();

    /// <summary>What a client listener serves.</summary>
    public ListenerRole ForClients(bool servesGrpc) => new(servesGrpc, HandleClientAsync) { Quick = _v2?.Quick };

    /// <summary>Everything, after the checks of host and origin.</summary>
    private Task HandleClientAsync(HttpContext context) => _access.TryHandle(context, out Task answering)
        ? answering
        : context.Request.Path.Value switch
        {
            "/version" => _version.HandleAsync(context),
            "/metrics" => WriteClientMetricsAsync(context),
            "/debug/vars" => _debugVars.HandleAsync(context),
            _ when _profiles is not null && _profiles.TryHandle(context, out answering) => answering,
            _ when _gateway is not null && _gateway.TryHandle(context, out answering) => answering,
            _ => _v2 is not null && _v2.TryHandle(context, out answering) ? answering : HandleMetricsAsync(context),
        };

    /// <summary>For metrics listeners: metrics and health, without further checks.</summary>
    public Task HandleMetricsAsync(HttpContext context) => context.Request.Path.Value switch
    {
        "/metrics" => WriteMetricsAsync(context, isForAdmin: false),
        "/health" => _health.HandleAsync(context),
        _ => _checks.TryHandle(context, out Task answering) ? answering : PlainReply.NotFoundAsync(context),
    };

    private async Task WriteClientMetricsAsync(HttpContext context) => await WriteMetricsAsync(context, await _root.MaySeeAllAsync(context));

    private async Task WriteMetricsAsync(HttpContext context, bool isForAdmin)
    {
        _api.ScrapesRunning.Increment();
        try
        {
            context.Response.ContentType = MetricRegistry.TextContentType;
            _metrics.WriteText(context.Response.BodyWriter);
            if (isForAdmin)
                AdminMetrics.WriteText(context.Response.BodyWriter);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            _api.Scrapes.With("200").Increment();
        }
        finally
        {
            _api.ScrapesRunning.Decrement();
        }
    }
}
