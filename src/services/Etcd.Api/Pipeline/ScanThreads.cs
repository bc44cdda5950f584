using System.Runtime.CompilerServices;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;

namespace Etcd.Api.Pipeline;

/// <summary>Threads for reads that go through many keys. In the thread pool, which has one for each core, a few such reads would
/// keep leases, health checks and the messages of other members waiting.</summary>
/// <remarks>Users take turns. The threads are shared by all members of a process, as the pool is.</remarks>
internal readonly struct ScanThreads(bool isShort, string user, CancellationToken cancellationToken) : INotifyCompletion
{
    /// <summary>Finding fewer keys takes well under a millisecond.</summary>
    public const int ManyKeys = 2000;

    private static readonly FairThreads s_threads = new("etcd-scan", WorkerCount.ForThisMachine);

    public bool IsCompleted => isShort;

    /// <summary>Await it to continue on one of these threads.</summary>
    public static ScanThreads Enter(Call call) => EnterFor(ManyKeys, call);

    /// <summary>As <see cref="Enter"/>, but stays on this thread for few keys.</summary>
    public static ScanThreads EnterFor(int keys, Call call) => new(keys < ManyKeys, call.Caller?.Name ?? "", call.CancellationToken);

    public ScanThreads GetAwaiter() => this;

    public void OnCompleted(Action continuation) => s_threads.TryAdd(user, continuation);

    /// <exception cref="OperationCanceledException">The client has left meanwhile.</exception>
    public void GetResult() => cancellationToken.ThrowIfCancellationRequested();
}
