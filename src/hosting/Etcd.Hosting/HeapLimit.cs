using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

/// <summary>Finds how large a member's heap may be: by the machine, its container or <c>--memory-limit</c>.</summary>
internal static class HeapLimit
{
    private const long LeastBytes = 64 << 20;

    /// <summary>Of the limit: the rest is for memory that is not the garbage collector's, as .NET does it in containers.</summary>
    private const double HeapShare = 0.75;

    /// <summary>The runtime reserves addresses for five times the heap with which it starts, and needs some of them for compacting.</summary>
    private const int MostGrowth = 4;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    /// <summary>Sets the limit, before the member is made.</summary>
    /// <returns>The bytes that the member may use.</returns>
    /// <exception cref="BootException">The limit is too small for any server.</exception>
    public static long Apply(ServerOptions options)
    {
        if (options.MemoryLimitBytes is > 0 and < LeastBytes or < 0)
            throw new BootException($"--memory-limit={options.MemoryLimitBytes} is less than a server needs", $"set at least {LeastBytes} bytes, or 0 for what the machine or container allows");
        if (options.MemoryLimitBytes > 0 && options.OwnsProcess)
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)(options.MemoryLimitBytes * HeapShare));
            GC.RefreshMemoryLimit();
            ProcessEnd.ReadHeapLimit();
        }
        // A member inside another program bounds only itself, and leaves that program room.
        return options.MemoryLimitBytes > 0 ? Math.Min((long)(options.MemoryLimitBytes * HeapShare), HeapBytes)
            : options.OwnsProcess ? HeapBytes : HeapBytes / 2;
    }

    /// <summary>Follows the container's limit, which Kubernetes and systemd can change for a running process, until canceled.</summary>
    public static async Task FollowAsync(ServerOptions options, MemoryAccountant memory, Logger log, CancellationToken cancellationToken)
    {
        if (!options.OwnsProcess || options.MemoryLimitBytes > 0)
            return;
        long first = HeapBytes, last = first;
        while (true)
        {
            await TimeProvider.System.DelayAligned(s_interval, cancellationToken);
            try
            {
                GC.RefreshMemoryLimit();
            }
            catch (InvalidOperationException)
            {
                // The heap is larger than the new limit allows. What it gives back may be enough for the next time.
                log.Warn("the container's memory limit is below what the member uses", ("cure", "raise the limit again"));
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            }
            if (HeapBytes == last)
                continue;
            last = HeapBytes;
            memory.HeapBytes = Math.Min(last, MostGrowth * first);
            ProcessEnd.ReadHeapLimit();
            log.Info("the container's memory limit has changed", ("heap-bytes", memory.HeapBytes));
            if (last > MostGrowth * first)
                log.Warn("the heap can grow to only four times its size at the start", ("cure", "restart the member to use all of the memory"));
        }
    }

    /// <summary>Says so if the data leaves little room for requests. When the member has read its data.</summary>
    public static void Check(Logger log)
    {
        long used = GC.GetTotalMemory(forceFullCollection: false);
        if (used > HeapBytes / 2)
        {
            GC.Collect(); // Reading the log leaves much garbage.
            used = GC.GetTotalMemory(forceFullCollection: false);
        }
        if (used > HeapBytes / 2)
            log.Warn("the data needs more than half of the memory; raise the container's limit or --memory-limit, or requests will be slow or fail", ("data-bytes", used), ("limit-bytes", HeapBytes));
    }

    private static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
}
