namespace Etcd.Archive.Forks;

/// <summary>Tells from repeated looks at a counter whether somebody advances it. It uses only the observer's elapsed time, because the
/// clocks of two sites may disagree.</summary>
public sealed class Activity(TimeProvider clock)
{
    /// <summary>Three of an idle cluster's segments.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(30);

    private long _changedAt;

    /// <summary>The counter at the last look; null before the first.</summary>
    public long? Count { get; private set; }

    /// <summary>The counter was seen to advance, and has not been silent since.</summary>
    public bool IsAlive { get; private set; }

    /// <summary>The counter was seen to stand still for 30 s.</summary>
    public bool IsSilent { get; private set; }

    /// <param name="isContinuous">The look before was recent. Otherwise a change may be old, and proves nothing.</param>
    public void Observe(long count, bool isContinuous)
    {
        if (count != Count)
            (IsAlive, IsSilent, Count, _changedAt) = (IsAlive || (isContinuous && !(count < Count)), false, count, clock.GetTimestamp());
        else if (clock.GetElapsedTime(_changedAt) >= s_silence)
            (IsAlive, IsSilent) = (false, true);
    }
}
