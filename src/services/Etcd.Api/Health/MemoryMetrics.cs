using Etcd.Foundation.Memory;
using Etcd.Foundation.Metrics;

namespace Etcd.Api.Health;

/// <summary>The figures of the memory accountant (docs/reference/limits.md#memory).</summary>
internal static class MemoryMetrics
{
    private static readonly (string Label, MemoryUse Use)[] s_uses =
    [
        ("state", MemoryUse.State), ("log", MemoryUse.Log), ("sessions", MemoryUse.Sessions), ("work", MemoryUse.Work),
        ("backlog", MemoryUse.Backlog),
    ];

    public static void Register(MetricRegistry registry, MemoryAccountant memory)
    {
        registry.AddSampledGauges("etcd_server_memory_bytes", "Memory that each use holds.", "use", ByUse(memory.BytesOf));
        registry.AddSampledGauges("etcd_server_memory_limit_bytes", "Memory that each use may hold at present.", "use", ByUse(memory.LimitOf));
        registry.AddSampledCounters(
            "etcd_server_memory_rejections_total", "Requests rejected and clients cut off for lack of memory.", "use", ByUse(memory.RejectionsOf));
        registry.AddSampledGauges(
            "etcd_server_memory_waiting", "Requests that wait for memory.", "queue",
            () => [("small", memory.SmallQueue.Count), ("large", memory.LargeQueue.Count)]);
        registry.AddSampledGauge(
            "etcd_server_lists_waiting", "The sum of etcd_server_memory_waiting.", () => memory.SmallQueue.Count + memory.LargeQueue.Count);
        registry.AddSampledGauge("etcd_server_memory_heap_limit_bytes", "The heap that the uses share.", () => memory.HeapBytes);
        registry.AddSampledGauge(
            "etcd_server_memory_heap_live_bytes", "What the process's heap held after the last full garbage collection.", LiveBytes);
    }

    private static double LiveBytes()
    {
        (GCMemoryInfo blocking, GCMemoryInfo background) = (GC.GetGCMemoryInfo(GCKind.FullBlocking), GC.GetGCMemoryInfo(GCKind.Background));
        return (blocking.Index > background.Index ? blocking : background).PromotedBytes;
    }

    private static Func<IEnumerable<(string, double)>> ByUse(Func<MemoryUse, long> figure) =>
        () => s_uses.Select(each => (each.Label, (double)figure(each.Use)));
}
