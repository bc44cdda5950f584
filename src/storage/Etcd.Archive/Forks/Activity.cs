namespace Etcd.Archive.Forks;

/// <summary>Tells from repeated looks at a counter whether somebody advances it. It uses only the observer's elapsed time, because the
/// clocks of two sites may disagree.</summary>
public sealed class Activity(TimeProvider clock)
{
    /// <summary>Three of an idle cluster's segments.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(30);

    private long _changedAt, _advancedAt;

    /// <summary>The counter at the last look; null before the first.</summary>
    public long? Count { get; private set; }

    /// <summary>The counter was seen to advance within the last 30 s.</summary>
    public bool IsAlive { get; private set; }

    /// <summary>The counter was seen to stand still for 30 s.</summary>
    public bool IsSilent { get; private set; }

    /// <param name="isContinuous">The look before was recent. Otherwise a change may be old, and proves nothing.</param>
    public void Observe(long count, bool isContinuous)
    {
        long now = clock.GetTimestamp();
        // A counter that falls was deleted, which is not a sign of life.
        if (Count is null || count > Count)
            (IsAlive, _advancedAt) = (IsAlive || isContinuous, now);
        if (count != Count)
            (Count, _changedAt) = (count, now);
        IsAlive &= clock.GetElapsedTime(_advancedAt, now) < s_silence;
        IsSilent = clock.GetElapsedTime(_changedAt, now) >= s_silence;
    }
}
