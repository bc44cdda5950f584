namespace Etcd.Peer.Connections;

/// <summary>Lets through one line of a kind per period; a peer that refuses ten times a second must not fill a disk. Thread-safe.</summary>
internal sealed class LogThrottle(TimeProvider clock, TimeSpan period)
{
    private readonly Lock _lock = new();
    private long? _last;
    private long _held;

    /// <param name="held">Lines of this kind since the last one that was let through.</param>
    public bool TryPass(out long held)
    {
        lock (_lock)
        {
            held = _held;
            if (_last is { } last && clock.GetElapsedTime(last) < period)
            {
                _held++;
                return false;
            }
            _last = clock.GetTimestamp();
            _held = 0;
            return true;
        }
    }
}
