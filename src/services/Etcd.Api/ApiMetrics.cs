using System.Collections.Concurrent;
using Etcd.Api.Watching;
using Etcd.Foundation.Metrics;

namespace Etcd.Api;

/// <summary>What the API counts beside the <c>grpc_server_*</c> family.</summary>
public sealed class ApiMetrics
{
    /// <summary>Clients choose the name of their version. Names after the first hundred are counted together.</summary>
    private const int MaxClientVersions = 100;

    private const string UnknownVersion = "unknown";

    private readonly MetricFamily<Counter> _clientRequests;
    private readonly ConcurrentDictionary<(string Kind, string Version), Counter> _byVersion = new();
    private volatile ClientCounter? _latest;

    public ApiMetrics(MetricRegistry registry)
    {
        _clientRequests = registry.AddCounterFamily(
            "etcd_server_client_requests_total", "Calls by kind and by the API version their client names.", "type", "client_api_version");
        HealthSuccess = registry.AddCounter("etcd_server_health_success", "Health checks that found the server healthy.");
        HealthFailures = registry.AddCounter("etcd_server_health_failures", "Health checks that found something wrong.");
        HealthCheck = registry.AddGaugeFamily("etcd_server_healthcheck", "Result of the last check of each kind: 1 is well, 0 is not.", "type", "name");
        HealthChecks = registry.AddCounterFamily("etcd_server_healthchecks_total", "Checks of each kind, by result.", "type", "name", "status");
        Hash = registry.AddHistogram("etcd_mvcc_hash_duration_seconds", "Time to hash the whole database.", Buckets.Exponential(0.01, 2, 15));
        HashByRevision = registry.AddHistogram("etcd_mvcc_hash_rev_duration_seconds", "Time to hash the keys at a revision.", Buckets.Exponential(0.01, 2, 15));
        // Compat: named after the library with which Go's members serve their metrics.
        Scrapes = registry.AddCounterFamily("promhttp_metric_handler_requests_total", "Answers of /metrics by status.", "code");
        foreach (string code in new[] { "200", "500", "503" })
            Scrapes.With(code);
        ScrapesRunning = registry.AddGauge("promhttp_metric_handler_requests_in_flight", "Answers of /metrics that are being written.");
        WatchSends = new WatchSendTimes(registry);
        StreamFailures = registry.AddCounterFamily("etcd_network_server_stream_failures_total", "The total number of stream failures from the local server.", "Type", "API");
    }

    internal Counter HealthSuccess { get; }

    internal Counter HealthFailures { get; }

    internal MetricFamily<Gauge> HealthCheck { get; }

    internal MetricFamily<Counter> HealthChecks { get; }

    /// <summary>Streams that end because what the client sends cannot be read. A client that leaves does not count as a failure, as in etcd.</summary>
    internal MetricFamily<Counter> StreamFailures { get; }

    internal WatchSendTimes WatchSends { get; }

    internal Histogram Hash { get; }

    internal Histogram HashByRevision { get; }

    internal MetricFamily<Counter> Scrapes { get; }

    internal Gauge ScrapesRunning { get; }

    internal void CountClient(string kind, string? version)
    {
        // Most calls are like the one before.
        ClientCounter? latest = _latest;
        if (latest is null || latest.Kind != kind || latest.Version != version)
            _latest = latest = new ClientCounter(kind, version, CounterOf(kind, string.IsNullOrEmpty(version) ? UnknownVersion : version));
        latest.Counter.Increment();
    }

    private Counter CounterOf(string kind, string version) => _byVersion.TryGetValue((kind, version), out Counter? counter)
        ? counter
        : _byVersion.GetOrAdd((kind, version), _clientRequests.With(kind, _byVersion.Count < MaxClientVersions ? version : UnknownVersion));

    private sealed record ClientCounter(string Kind, string? Version, Counter Counter);
}
