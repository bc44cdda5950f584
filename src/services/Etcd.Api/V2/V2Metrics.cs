using Etcd.Foundation.Metrics;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>The metrics of the v2 store. Go's etcd has <c>etcd_debugging_store_*</c> also while the v2 API is off.</summary>
internal sealed class V2Metrics
{
    private const string Prefix = "etcd_debugging_store_";

    private static readonly (string Action, V2Counter Success, V2Counter Failure)[] s_writes =
    [
        ("compareAndDelete", V2Counter.CompareAndDeleteSuccess, V2Counter.CompareAndDeleteFail),
        ("compareAndSwap", V2Counter.CompareAndSwapSuccess, V2Counter.CompareAndSwapFail),
        ("create", V2Counter.CreateSuccess, V2Counter.CreateFail),
        ("delete", V2Counter.DeleteSuccess, V2Counter.DeleteFail),
        ("set", V2Counter.SetsSuccess, V2Counter.SetsFail),
        ("update", V2Counter.UpdateSuccess, V2Counter.UpdateFail),
    ];

    public V2Metrics(MetricRegistry registry, IMember member)
    {
        MetricFamily<Counter> reads = registry.AddCounterFamily(Prefix + "reads_total", "Reads of v2 keys at this member.", "action");
        (Gets, RecursiveGets) = (reads.With("get"), reads.With("getRecursive"));
        WatchRequests = registry.AddCounter(Prefix + "watch_requests_total", "Requests for v2 watches.");
        registry.AddSampledGauge(Prefix + "watchers", "Open v2 watches.", () => Count(V2Counter.Watchers));
        registry.AddSampledGauge(
            "etcd_server_v2_index", "Index of the v2 store, or 0 if it has no keys or accounts.",
            () => member.V2.HasUserData ? member.V2.Index : 0);
        registry.AddSampledGauge("etcd_server_v2_hash", "Hash of the paths and indexes of the v2 keys and accounts.", () => member.V2.Hash);
        registry.AddSampledCounter(Prefix + "expires_total", "v2 keys that have expired.", () => Count(V2Counter.ExpireCount));
        registry.AddSampledCounters(
            Prefix + "writes_total", "Writes to the v2 store that this member has applied.", "action",
            () => s_writes.Select(write => (write.Action, Count(write.Success) + Count(write.Failure))));

        double Count(V2Counter counter) => member.V2.Statistic(counter);
    }

    public Counter Gets { get; }

    public Counter RecursiveGets { get; }

    public Counter WatchRequests { get; }
}
