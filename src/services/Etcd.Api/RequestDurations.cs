using System.Collections.Concurrent;
using Etcd.Foundation.Metrics;
using Etcd.Store.Apply;

namespace Etcd.Api;

/// <summary><c>etcd_server_request_duration_seconds</c>: from the arrival of a request to its answer, the log's part included.</summary>
internal sealed class RequestDurations(MetricRegistry registry)
{
    private readonly MetricFamily<Histogram> _family = In(registry);
    private readonly ConcurrentDictionary<(RequestKind, bool), Histogram> _byKind = new();

    /// <summary>The family, of which reads have their own rows.</summary>
    public static MetricFamily<Histogram> In(MetricRegistry registry) => registry.ShareHistogramFamily(
        "etcd_server_request_duration_seconds", "Time from the arrival of a request to its answer.", Buckets.Exponential(0.0001, 2, 20), "type", "success");

    /// <summary>Any thread.</summary>
    public void Ended(RequestKind kind, bool succeeded, TimeSpan elapsed)
    {
        if (!_byKind.TryGetValue((kind, succeeded), out Histogram? histogram))
            _byKind[(kind, succeeded)] = histogram = _family.With(kind.ToString(), succeeded ? "true" : "false");
        histogram.Observe(elapsed);
    }
}
