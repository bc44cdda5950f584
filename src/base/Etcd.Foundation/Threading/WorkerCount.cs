namespace Etcd.Foundation.Threading;

/// <summary>The size of a set of threads that only compute.</summary>
public static class WorkerCount
{
    /// <summary>Each thread counts against the process limit of a container or a unit, however large the machine is.</summary>
    private const int MaxThreads = 16;

    public static int ForThisMachine { get; } = Math.Min(Environment.ProcessorCount, MaxThreads);
}
