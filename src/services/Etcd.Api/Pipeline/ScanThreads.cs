using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Etcd.Foundation.Threading;

namespace Etcd.Api.Pipeline;

/// <summary>Threads for reads that go through many keys. In the thread pool, which has one for each core, a few such reads would
/// keep leases, health checks and the messages of other members waiting.</summary>
/// <remarks>Started when first needed, and shared by all members of a process, as the pool is.</remarks>
internal readonly struct ScanThreads(bool isShort, CancellationToken cancellationToken) : INotifyCompletion
{
    /// <summary>Finding fewer keys takes well under a millisecond.</summary>
    public const int ManyKeys = 2000;

    private static readonly Lazy<BlockingCollection<Action>> s_waiting = new(Start);

    public bool IsCompleted => isShort;

    /// <summary>Await it to continue on one of these threads.</summary>
    public static ScanThreads Enter(CancellationToken cancellationToken) => new(isShort: false, cancellationToken);

    /// <summary>As <see cref="Enter"/>, but stays on this thread for few keys.</summary>
    public static ScanThreads EnterFor(int keys, CancellationToken cancellationToken) => new(keys < ManyKeys, cancellationToken);

    public ScanThreads GetAwaiter() => this;

    public void OnCompleted(Action continuation) => s_waiting.Value.Add(continuation);

    /// <exception cref="OperationCanceledException">The client has left meanwhile.</exception>
    public void GetResult() => cancellationToken.ThrowIfCancellationRequested();

    private static BlockingCollection<Action> Start()
    {
        BlockingCollection<Action> waiting = [];
        for (int i = 0; i < WorkerCount.ForThisMachine; i++)
            new Thread(() => Run(waiting)) { Name = $"etcd-scan-{i}", IsBackground = true }.UnsafeStart();
        return waiting;
    }

    private static void Run(BlockingCollection<Action> waiting)
    {
        foreach (Action work in waiting.GetConsumingEnumerable())
            work();
    }
}
