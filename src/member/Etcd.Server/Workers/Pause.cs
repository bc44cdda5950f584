using Etcd.Foundation.Threading;

namespace Etcd.Server.Workers;

/// <summary>A rest of a loop between two steps. The loop is woken at its end, and skips its work when it is woken earlier.</summary>
internal sealed class Pause : IDisposable
{
    private readonly IOwnerLoop _loop;
    private readonly ITimer _timer;
    private volatile bool _isOn;

    public Pause(IOwnerLoop loop, TimeProvider clock)
    {
        _loop = loop;
        _timer = clock.CreateTimer(static pause => ((Pause)pause!).End(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public bool IsOn => _isOn;

    /// <param name="length">Below zero counts as zero.</param>
    public void Begin(TimeSpan length)
    {
        _isOn = true;
        _timer.Change(TimeSpan.FromTicks(Math.Clamp(length.Ticks, 0, TimeSpan.TicksPerDay)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Any thread.</summary>
    public void End()
    {
        _isOn = false;
        _loop.Wake();
    }

    public void Dispose() => _timer.Dispose();
}
