global using Environment = System.Environment;
using System.Runtime.CompilerServices;
using Etcd.Grpc.Server;
using Etcd.Simulation.Scheduling;

// These take the place of classes that use real threads. Each move to another thread is a new turn.
#pragma warning disable IDE0060, IDE0130, IDE0161, CA1822
namespace Etcd.Api
{
    /// <summary>The real one lists its keys in the order of their hash codes, which differ from run to run.</summary>
    internal sealed class ConcurrentDictionary<TKey, TValue>() : System.Collections.Concurrent.ConcurrentDictionary<TKey, TValue>(
        concurrencyLevel: 1, capacity: 31, EqualityComparer<TKey>.Create(EqualityComparer<TKey>.Default.Equals, static _ => 0))
        where TKey : notnull;

    internal sealed class WakeSignal
    {
        private TaskCompletionSource _set = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Set() => _set.TrySetResult();

        public async Task WaitAsync()
        {
            await _set.Task;
            _set = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}

namespace Etcd.Api.Pipeline
{
    internal static class ScanThreads
    {
        public static int ManyKeys => Foundation.FailPoints.Limit.Of(2000, least: 2);

        public static async Task Enter(Call call)
        {
            CancellationToken cancellationToken = call.CancellationToken;
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
        }

        public static Task EnterFor(int keys, Call call) => keys < ManyKeys ? Task.CompletedTask : Enter(call);
    }
}

namespace Etcd.Api.Watching
{
    internal sealed class SlowLane
    {
        public YieldAwaitable.YieldAwaiter GetAwaiter() => Task.Yield().GetAwaiter();
    }

    internal static class Random
    {
        public static System.Random Shared => new((int)SimProcess.Current!.Scheduler.Chance.Next());
    }
}

namespace Etcd.Server.Tokens
{
    internal sealed class PasswordWorkers : IDisposable
    {
        public async Task<T> RunAsync<T>(string user, Func<T> work, CancellationToken cancellationToken)
        {
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
            return work();
        }

        public void Dispose()
        {
        }
    }
}

namespace Etcd.Store.Backend
{
    internal static class Environment
    {
        public static int SystemPageSize => System.Environment.SystemPageSize;

        /// <summary>A turn that has preempted another one counts as another thread.</summary>
        public static int CurrentManagedThreadId =>
            SimProcess.Current is { IsPreempted: true } ? -1 : System.Environment.CurrentManagedThreadId;
    }
}
