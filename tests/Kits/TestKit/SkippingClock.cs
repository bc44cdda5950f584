using Microsoft.Extensions.Time.Testing;

namespace Etcd.TestKit;

/// <summary>A clock that jumps to the end of each pause, for code that retries.</summary>
public sealed class SkippingClock(DateTimeOffset? start = null) : FakeTimeProvider(start ?? DateTimeOffset.UnixEpoch)
{
    /// <summary>How far the clock has moved.</summary>
    public double Seconds => (GetUtcNow() - Start).TotalSeconds;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime > TimeSpan.Zero)
            Advance(dueTime);
        return System.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
