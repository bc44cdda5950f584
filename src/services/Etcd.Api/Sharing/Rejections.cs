using Etcd.Foundation.Metrics;
using Etcd.Foundation.Sharing;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Sharing;

/// <summary>Counts the requests that shares and quotas reject. Thread-safe.</summary>
internal sealed class Rejections(MetricRegistry registry)
{
    public const string Quota = "quota", OverQuota = "etcdserver: the write would exceed a quota";

    private readonly MetricFamily<Counter> _counts = registry.AddCounterFamily(
        "etcd_server_share_rejections_total", "Requests that were rejected for a user's share or a prefix's quota.", "resource");

    public static string LabelOf(Resource resource) => resource.ToString().ToLowerInvariant();

    public static EtcdError ErrorOf(ShareUse use) => new(StatusCode.ResourceExhausted, use.Rejection);

    /// <summary>Whether a share or a quota is the cause. Go's etcd has no such error, so nothing about it needs to be like Go's.</summary>
    public static bool IsOwn(EtcdError error) =>
        error.Message.StartsWith(ShareUse.RejectionStart, StringComparison.Ordinal) || error.Message.StartsWith(OverQuota, StringComparison.Ordinal);

    public void Count(string resource) => _counts.With(resource).Increment();

    public void Count(ShareUse use) => Count(LabelOf(use.Resource));
}
