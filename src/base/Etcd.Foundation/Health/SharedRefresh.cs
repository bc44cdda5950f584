namespace Etcd.Foundation.Health;

/// <summary>The refresh of a check that reads files. Anybody who can read the metrics can ask for it, so callers share a look that is
/// under way, or is younger than <see cref="HealthChecks.RefreshPause"/>.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="look">Gets a thread of its own, and may block.</param>
public sealed class SharedRefresh(Action look)
{
    private readonly Lock _lock = new();
    private Task _looking = Task.CompletedTask;
    private long _lookedAt;

    public Task RunAsync()
    {
        lock (_lock)
        {
            if (_looking.IsCompleted && Environment.TickCount64 - _lookedAt >= HealthChecks.RefreshPause.TotalMilliseconds)
            {
                _lookedAt = Environment.TickCount64;
                _looking = Task.Factory.StartNew(look, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
            return _looking;
        }
    }
}
