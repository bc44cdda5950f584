namespace Etcd.Server.Choosing;

/// <summary>The last few durations of something. It counts as slow only if it was slow several times. Not thread-safe.</summary>
internal sealed class RecentTimes(TimeProvider clock)
{
    public const int Capacity = 10;

    /// <summary>After this time without a new duration, the old ones say nothing.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromMinutes(1);

    private readonly TimeSpan[] _times = new TimeSpan[Capacity];
    private int _next;

    /// <summary>The timestamp at which the last one ended.</summary>
    public long LastEnd { get; private set; } = clock.GetTimestamp();

    /// <summary>Adds something that began at that timestamp and has just ended.</summary>
    public void Add(long began)
    {
        LastEnd = clock.GetTimestamp();
        _times[_next] = clock.GetElapsedTime(began, LastEnd);
        _next = (_next + 1) % Capacity;
    }

    /// <summary>Finds the duration that so many of the last ones have reached.</summary>
    public TimeSpan FindReachedBy(int times, int ofLast) => clock.GetElapsedTime(LastEnd) > Life
        ? TimeSpan.Zero
        : Enumerable.Range(1, ofLast).Select(age => _times[(_next - age + Capacity) % Capacity]).OrderDescending().ElementAt(times - 1);
}
