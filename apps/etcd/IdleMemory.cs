using Etcd.Foundation.Threading;

namespace Etcd.App;

/// <summary>Gives memory back to the system when a load is over. The garbage collector runs only when something is allocated, so a quiet
/// server would keep what its busiest moment needed.</summary>
/// <remarks>Here and not in Etcd.Hosting: a member inside another program must leave that program's heap alone.</remarks>
internal static class IdleMemory
{
    private const long QuietBytes = 2 << 20, WorthwhileBytes = 64 << 20;

    /// <summary>Compacting stops all threads, for a time that grows with the objects that are in use.</summary>
    private const long MaxCompactedBytes = 96 << 20;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    public static async Task ReturnAsync(CancellationToken cancellationToken)
    {
        long allocated = 0, committedAfterLast = 0;
        bool hasMeasured = false;
        while (true)
        {
            await TimeProvider.System.DelayAligned(s_interval, cancellationToken);
            long before = allocated;
            allocated = GC.GetTotalAllocatedBytes();
            long committed = GC.GetGCMemoryInfo().TotalCommittedBytes;
            committedAfterLast = Math.Min(committedAfterLast, committed);
            bool isDue = allocated - before < QuietBytes && committed - committedAfterLast > WorthwhileBytes;
            if (isDue && !hasMeasured)
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false); // Finds out what is in use.
            }
            else if (isDue)
            {
                if (GC.GetTotalMemory(forceFullCollection: false) < MaxCompactedBytes)
                    GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                committedAfterLast = GC.GetGCMemoryInfo().TotalCommittedBytes;
            }
            hasMeasured = isDue && !hasMeasured;
        }
    }
}
