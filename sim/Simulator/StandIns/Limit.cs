using Etcd.Simulation.Scheduling;

#pragma warning disable IDE0130 // It must have the full name of the class that it hides.
namespace Etcd.Foundation.FailPoints;

/// <summary>Makes a third of the product's batches, buffers and queues tiny, for the run of this thread.</summary>
internal static class Limit
{
    /// <summary>Null keeps the usual sizes.</summary>
    [field: ThreadStatic]
    public static ulong? Seed { get; set; }

    public static int Of(int usual, int least)
    {
        if (Seed is not { } seed)
            return usual;
        ulong drawn = SimRandom.Mix(SimRandom.Mix(seed) + ((ulong)usual << 32) + (ulong)least);
        return drawn % 3 == 0 ? Math.Min(usual, least << (int)(drawn >> 62)) : usual;
    }
}
