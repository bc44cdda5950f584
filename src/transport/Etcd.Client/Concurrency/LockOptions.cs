namespace Etcd.Client;

/// <summary>How a lock is held.</summary>
public sealed record LockOptions
{
    internal static TimeSpan DefaultTimeToLive => TimeSpan.FromSeconds(15);

    /// <summary>How long the lock outlasts a holder that has crashed or is cut off; 15 s by default. Rounded up to whole seconds.</summary>
    public TimeSpan TimeToLive { get; init => field = Positive(value); } = DefaultTimeToLive;

    internal static TimeSpan Positive(TimeSpan timeToLive)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        return timeToLive;
    }
}
