using Etcd.Foundation.Metrics;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy;

/// <summary>The proxy's own metrics, under etcd's names.</summary>
internal sealed class ProxyMetrics(MetricRegistry registry)
{
    private static readonly HashSet<string> s_methods = new(StringComparer.Ordinal) { "GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS", "PATCH" };

    /// <summary>A label value: what callers make up is one method, not a series each.</summary>
    public static string MethodOf(HttpContext context) => s_methods.Contains(context.Request.Method) ? context.Request.Method : "other";

    public MetricFamily<Counter> Requests { get; } = registry.AddCounterFamily("etcd_proxy_requests_total", "Counter requests incoming by method.", "method");

    public MetricFamily<Counter> Handled { get; } = registry.AddCounterFamily("etcd_proxy_handled_total", "Counter of requests fully handled (by authoritative servers)", "method", "code");

    public MetricFamily<Counter> Dropped { get; } = registry.AddCounterFamily("etcd_proxy_dropped_total", "Counter of requests dropped on the proxy.", "method", "proxying_error");

    /// <summary>Seconds until the head of the answer.</summary>
    public MetricFamily<Histogram> Duration { get; } = registry.AddHistogramFamily(
        "etcd_proxy_handling_duration_seconds",
        "Bucketed histogram of handling time of successful events (non-watches), by method (GET/PUT etc.).",
        Buckets.Exponential(0.0005, 2, 13),
        "method");
}
