using Etcd.Foundation.Threading;

namespace Etcd.Simulation.Scheduling;

/// <summary>A loop that gets a turn some time after it was woken.</summary>
internal sealed class SimLoop(SimProcess process, string name, Action<Exception> failed) : IOwnerLoop
{
    private Action? _step;
    private bool _isWoken;
    private bool _hasEnded;

    public string Name => name;

    public TimeSpan StalledUntil { get; set; }

    /// <summary>How long each turn takes, before its effects show.</summary>
    public TimeSpan Latency { get; set; }

    public void Start(Action step)
    {
        _step = step;
        Plan();
    }

    public void Wake()
    {
        process.Scheduler.RequireOwnThread();
        if (_isWoken || _hasEnded)
            return;
        _isWoken = true;
        if (_step is not null)
            Plan();
    }

    public void Stop()
    {
        if (!_hasEnded && _step is not null)
            Step();
        _hasEnded = true;
    }

    public void Dispose() => Stop();

    private void Plan()
    {
        _isWoken = true;
        if (Latency > TimeSpan.Zero)
            process.After(Latency, name, Turn);
        else
            process.Soon(name, Turn);
    }

    private void Turn()
    {
        if (_hasEnded)
            return;
        TimeSpan now = process.Scheduler.Now;
        if (StalledUntil > now)
        {
            process.After(StalledUntil - now, name, Turn);
            return;
        }
        _isWoken = false;
        Step();
    }

    private void Step()
    {
        try
        {
            _step!();
        }
        catch (Exception exception)
        {
            _hasEnded = true;
            failed(exception);
        }
    }
}
