using Etcd.Foundation.Metrics;

namespace Etcd.Peer;

/// <summary>etcd's <c>etcd_network_…</c> metrics. Labels are member ids in hex.</summary>
internal sealed class PeerMetrics(MetricRegistry registry)
{
    private const string To = "To", From = "From", Local = "Local", Remote = "Remote";

    public MetricFamily<Gauge> ActivePeers { get; } =
        registry.AddGaugeFamily("etcd_network_active_peers", "The current number of active peer connections.", Local, Remote);

    /// <summary>1 for a member of the cluster, 0 for one that was removed.</summary>
    public MetricFamily<Gauge> KnownPeers { get; } =
        registry.AddGaugeFamily("etcd_network_known_peers", "The current number of known peers.", Local, Remote);

    public MetricFamily<Counter> DisconnectedPeers { get; } =
        registry.AddCounterFamily("etcd_network_disconnected_peers_total", "The total number of disconnected peers.", Local, Remote);

    public MetricFamily<Counter> SentBytes { get; } =
        registry.AddCounterFamily("etcd_network_peer_sent_bytes_total", "The total number of bytes sent to peers.", To);

    public MetricFamily<Counter> ReceivedBytes { get; } =
        registry.AddCounterFamily("etcd_network_peer_received_bytes_total", "The total number of bytes received from peers.", From);

    public MetricFamily<Counter> SentFailures { get; } =
        registry.AddCounterFamily("etcd_network_peer_sent_failures_total", "The total number of send failures from peers.", To);

    public MetricFamily<Counter> ReceivedFailures { get; } =
        registry.AddCounterFamily("etcd_network_peer_received_failures_total", "The total number of receive failures from peers.", From);

    public MetricFamily<Gauge> SnapshotsSending { get; } =
        registry.AddGaugeFamily("etcd_network_snapshot_send_inflights_total", "Total number of inflight snapshot sends", To);

    public MetricFamily<Counter> SnapshotsSent { get; } =
        registry.AddCounterFamily("etcd_network_snapshot_send_success", "Total number of successful snapshot sends", To);

    public MetricFamily<Counter> SnapshotSendFailures { get; } =
        registry.AddCounterFamily("etcd_network_snapshot_send_failures", "Total number of snapshot send failures", To);

    public MetricFamily<Histogram> SnapshotSendSeconds { get; } = registry.AddHistogramFamily(
        "etcd_network_snapshot_send_total_duration_seconds", "Total latency distributions of v3 snapshot sends", SnapshotBuckets(), To);

    public MetricFamily<Gauge> SnapshotsReceiving { get; } =
        registry.AddGaugeFamily("etcd_network_snapshot_receive_inflights_total", "Total number of inflight snapshot receives", From);

    public MetricFamily<Counter> SnapshotsReceived { get; } =
        registry.AddCounterFamily("etcd_network_snapshot_receive_success", "Total number of successful snapshot receives", From);

    public MetricFamily<Counter> SnapshotReceiveFailures { get; } =
        registry.AddCounterFamily("etcd_network_snapshot_receive_failures", "Total number of snapshot receive failures", From);

    public MetricFamily<Histogram> SnapshotReceiveSeconds { get; } = registry.AddHistogramFamily(
        "etcd_network_snapshot_receive_total_duration_seconds", "Total latency distributions of v3 snapshot receives", SnapshotBuckets(), From);

    public MetricFamily<Histogram> RoundTripSeconds { get; } = registry.AddHistogramFamily(
        "etcd_network_peer_round_trip_time_seconds", "Round-Trip-Time histogram between peers", Buckets.Exponential(0.0001, 2, 16), To);

    // Other bounds than those of a round trip, because whole databases are sent.
    private static double[] SnapshotBuckets() => Buckets.Exponential(0.1, 2, 10);
}
