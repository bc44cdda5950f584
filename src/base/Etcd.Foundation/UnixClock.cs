namespace Etcd.Foundation;

/// <summary>Time in nanoseconds since 1970, as Go and the v2 store count it.</summary>
public static class UnixClock
{
    public static long UnixNanoseconds(this TimeProvider clock) => clock.GetUtcNow().ToUnixNanoseconds();

    public static long ToUnixNanoseconds(this DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
}
