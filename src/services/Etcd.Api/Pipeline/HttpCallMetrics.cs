using System.Collections.Concurrent;
using System.Globalization;
using Etcd.Api.Gateway;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;

namespace Etcd.Api.Pipeline;

/// <summary>Counts plain HTTP requests, as <see cref="GrpcServerMetrics"/> counts the calls of the v3 API.</summary>
internal sealed class HttpCallMetrics(MetricRegistry registry) : ICallListener
{
    private readonly ConcurrentDictionary<(string Route, int Status), Counter> _counters = new();
    private readonly MetricFamily<Counter> _family =
        registry.AddCounterFamily("etcd_server_http_requests_total", "HTTP requests that ended, by route and status.", "route", "code");

    public void Ended(Call call, GrpcStatus status)
    {
        if (call.HttpStatus is not { } sent)
            return;
        // A request that was broken off has no status of its own.
        int code = status.IsOk || sent >= 400 ? sent : GatewayJson.HttpStatusOf(status.Code);
        _counters.GetOrAdd(
            (call.Route, code),
            static (key, family) => family.With(key.Route, key.Status.ToString(CultureInfo.InvariantCulture)),
            _family).Increment();
    }
}
