using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Etcd.Foundation.Threading;

/// <summary>Stops the parts of a server in the reverse order of their start, and waits for each. So a part may use every earlier one
/// until it has stopped, and a start that fails halfway is undone in the same way.</summary>
/// <remarks>Parts are added by one caller at a time, before <see cref="DisposeAsync"/>. Each part has a name, which
/// <see cref="ProcessEnd"/> prints if the stop hangs there.</remarks>
public sealed class Lifetime : IAsyncDisposable
{
    private readonly Stack<(string Name, Func<ValueTask> Stop)> _stops = [];
    private Task? _stopped;

    /// <param name="part">May be null.</param>
    public T Own<T>(T part)
        where T : IDisposable?
    {
        OnStop(() => part?.Dispose(), part?.GetType().Name ?? "");
        return part;
    }

    public void OnStop(Action stop, [CallerArgumentExpression(nameof(stop))] string name = "")
    {
        AwaitOnStop(Stop, name);

        ValueTask Stop()
        {
            stop();
            return default;
        }
    }

    public void AwaitOnStop(Func<ValueTask> stop, [CallerArgumentExpression(nameof(stop))] string name = "") => _stops.Push((name, stop));

    /// <summary>Starts a task that the stop cancels and awaits. The task handles its own failures, and returns when canceled.</summary>
    public void Run(string name, Func<CancellationToken, Task> job)
    {
        CancellationTokenSource stopping = Own(new CancellationTokenSource());
        Task running = job(stopping.Token);
        AwaitOnStop(StopJobAsync, name);

        async ValueTask StopJobAsync()
        {
            stopping.Cancel(); // CancelAsync would leave the simulator's thread.
            await running;
        }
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
        while (_stops.TryPop(out (string Name, Func<ValueTask> Stop) part))
        {
            bool hasWaited = false;
            try
            {
                ProcessEnd.NoteStep(part.Name);
                ValueTask stopping = part.Stop();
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
        ProcessEnd.NoteStep(null);
        first?.Throw();
    }
}
