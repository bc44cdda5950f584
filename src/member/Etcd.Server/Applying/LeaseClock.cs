namespace Etcd.Server.Applying;

/// <summary>The time by which leases expire. It begins at the member's start, and never jumps. Thread-safe.</summary>
/// <remarks>It stops while a leader applies nothing of what is committed. Renewals wait for those entries, and a lease must not expire
/// while it cannot be renewed.</remarks>
internal sealed class LeaseClock(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private long? _runningSince = clock.GetTimestamp();
    private TimeSpan _earlier;
    private (ulong Committed, ulong Applied) _lastSeen;

    public TimeSpan Now
    {
        get
        {
            lock (_lock)
                return _runningSince is { } since ? _earlier + clock.GetElapsedTime(since) : _earlier;
        }
    }

    public bool IsStopped
    {
        get
        {
            lock (_lock)
                return _runningSince is null;
        }
    }

    /// <summary>Stops the time if entries have waited since the last call and none was applied, and otherwise lets it run.</summary>
    public void Follow(ulong committedIndex, ulong appliedIndex)
    {
        lock (_lock)
        {
            if (appliedIndex == _lastSeen.Applied && appliedIndex < _lastSeen.Committed)
                (_earlier, _runningSince) = (Now, null);
            else
                _runningSince ??= clock.GetTimestamp();
            _lastSeen = (committedIndex, appliedIndex);
        }
    }
}
