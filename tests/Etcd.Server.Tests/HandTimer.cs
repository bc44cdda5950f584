namespace Etcd.Server.Tests;

/// <summary>A clock whose latest timer fires only when told.</summary>
internal sealed class HandTimer : TimeProvider
{
    private Action? _fire;

    public void Fire() => _fire!();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _fire = () => callback(state);
        return System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
