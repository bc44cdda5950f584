using System.Runtime.ExceptionServices;

namespace Etcd.Foundation.Threading;

/// <summary>Stops the parts of a server in the reverse order of their start, and waits for each. So a part may use every earlier one
/// until it has stopped, and a start that fails halfway is undone in the same way.</summary>
/// <remarks>Parts are added by one caller at a time, before <see cref="DisposeAsync"/>.</remarks>
public sealed class Lifetime : IAsyncDisposable
{
    private readonly Stack<Func<ValueTask>> _stops = [];
    private Task? _stopped;

    /// <param name="part">May be null.</param>
    public T Own<T>(T part)
        where T : IDisposable?
    {
        OnStop(() => part?.Dispose());
        return part;
    }

    public void OnStop(Action stop) => AwaitOnStop(() =>
    {
        stop();
        return default;
    });

    public void AwaitOnStop(Func<ValueTask> stop) => _stops.Push(stop);

    /// <summary>Starts a task that the stop cancels and awaits. The task handles its own failures, and returns when canceled.</summary>
    public void Run(Func<CancellationToken, Task> job)
    {
        CancellationTokenSource stopping = Own(new CancellationTokenSource());
        Task running = job(stopping.Token);
        AwaitOnStop(async () =>
        {
            stopping.Cancel(); // CancelAsync would leave the simulator's thread.
            await running;
        });
    }

    /// <summary>For parts that start later, and must still outlive those that are added to this lifetime in between.</summary>
    public Lifetime Nest()
    {
        var nested = new Lifetime();
        AwaitOnStop(nested.DisposeAsync);
        return nested;
    }

    /// <summary>Stops all parts, also if one fails, and then throws the first failure. A second call waits for the first.</summary>
    public ValueTask DisposeAsync() => new(_stopped ??= StopAsync());

    private async Task StopAsync()
    {
        ExceptionDispatchInfo? first = null;
        while (_stops.TryPop(out Func<ValueTask>? stop))
        {
            bool hasWaited = false;
            try
            {
                ValueTask stopping = stop();
                hasWaited = !stopping.IsCompleted;
                await stopping;
            }
            catch (Exception failure)
            {
                first ??= ExceptionDispatchInfo.Capture(failure);
            }
            // The part may have ended on a socket thread or in a loop's step, where the next one must not wait.
            if (hasWaited && SynchronizationContext.Current is null)
                await Task.Yield();
        }
        first?.Throw();
    }
}
