namespace Etcd.Http.Tests.Http2.Support;

/// <summary>A clock that moves only in steps, and fires every timer at each. Their owners must check the time themselves.</summary>
internal sealed class SteppedClock : TimeProvider
{
    private Action _fire = static () => { };
    private long _ticks = TimeSpan.TicksPerDay;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _fire += () => callback(state);
        return System.CreateTimer(static _ => { }, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public async Task<T> StepUntilAsync<T>(Task<T> task, TimeSpan step)
    {
        while (await Task.WhenAny(task, Task.Delay(1)) != task)
        {
            Interlocked.Add(ref _ticks, step.Ticks);
            _fire();
        }
        return await task;
    }
}
