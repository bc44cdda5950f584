using Etcd.Foundation.Threading;

namespace Etcd.Simulation.Scheduling;

/// <summary>A loop that gets a turn some time after it was woken, unless the waker carries its step.</summary>
internal sealed class SimLoop(SimProcess process, string name, Action<Exception> failed) : IOwnerLoop
{
    private Action? _step;
    private bool _isWoken;
    private bool _isInStep;
    private bool _hasEnded;
    private bool _hasMissedTurn;

    public string Name => name;

    public TimeSpan StalledUntil { get; set; }

    /// <summary>How long each turn takes, before its effects show.</summary>
    public TimeSpan Latency { get; set; }

    private bool IsAsleep => _step is not null && !_isWoken && !_isInStep && !_hasEnded;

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

    public void WakeOrCarry(bool isBrief)
    {
        if (!IsAsleep || process.Carrier?.TryKeep(new KeptWork(this, $"carried {name}", Carry, Wake), isBrief) != true)
            Wake();
    }

    public void Stop()
    {
        if (_isInStep && process.IsPreempted)
            Preemption.Block();
        if (_isInStep && !_hasEnded)
            throw new InvalidOperationException($"{name} is stopped inside its own step; its thread would wait for itself");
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
        _hasMissedTurn = _isInStep;
        if (_hasEnded || _isInStep)
            return;
        TimeSpan now = process.Scheduler.Now;
        if (StalledUntil > now)
        {
            process.After(StalledUntil - now, name, Turn);
            return;
        }
        _isWoken = false;
        process.Carrier?.BeginAtLoop();
        Step();
        if (_isWoken)
            process.Carrier?.HandOver(); // This loop has work of its own.
    }

    /// <summary>A step that waits for its disk takes virtual time, so it needs a turn of its own.</summary>
    private void Carry()
    {
        if (IsAsleep && Latency == TimeSpan.Zero && StalledUntil <= process.Scheduler.Now)
            Step();
        else
            Wake();
    }

    private void Step()
    {
        _isInStep = true;
        try
        {
            _step!();
        }
        catch (Exception exception)
        {
            _hasEnded = true;
            failed(exception);
        }
        finally
        {
            _isInStep = false;
        }
        if (_hasMissedTurn)
            Plan();
    }
}
