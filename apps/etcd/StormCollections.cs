using System.Runtime;
using Etcd.Foundation.Threading;

namespace Etcd.App;

/// <summary>Collects garbage in small steps while clients come or go in a storm. All threads stop for a time that grows with the young objects
/// in use, and in a storm that is nearly all of them (docs/adr/0027).</summary>
/// <remarks>In the program for the same reason as <see cref="IdleMemory"/>.</remarks>
internal static class StormCollections
{
    /// <summary>Moving this much takes about as long as a collection that finds nothing.</summary>
    private const long WantedSurvivorBytes = 512 << 10;

    private const long LeastStepBytes = 256 << 10, MostStepBytes = 4 << 20;

    private static long s_stepBytes = LeastStepBytes, s_allocatedBytes;

    public static void Arm()
    {
        // The gaps that leaving clients make in the heap would else be closed at once, with all threads stopped.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        LaneRest.Chore = CollectIfDue;
    }

    private static void CollectIfDue()
    {
        long allocated = GC.GetTotalAllocatedBytes();
        if (allocated - s_allocatedBytes < s_stepBytes)
            return;
        s_allocatedBytes = allocated;
        // If this starts a background collection, the storm waits for its end. Both at once make writes wait longer.
        GC.Collect(1, GCCollectionMode.Forced, blocking: true);
        long survivors = Math.Max(GC.GetGCMemoryInfo(GCKind.Ephemeral).PromotedBytes, WantedSurvivorBytes / 2);
        s_stepBytes = Math.Clamp(s_stepBytes * WantedSurvivorBytes / survivors, LeastStepBytes, MostStepBytes);
    }
}
