namespace Etcd.Foundation.Logging;

/// <summary>Limits how often a lasting problem is logged: at once when its text changes, and otherwise once in an interval.
/// Thread-safe.</summary>
public sealed class Reminder(TimeProvider clock, TimeSpan interval)
{
    private readonly Lock _lock = new();
    private (string Text, long At)? _last;

    /// <summary>A reminder for a start that waits, whose operator is probably watching the log.</summary>
    public Reminder(TimeProvider clock)
        : this(clock, TimeSpan.FromSeconds(30))
    {
    }

    /// <summary>Whether the caller should log the problem. If so, the next interval begins.</summary>
    public bool IsDue(string text)
    {
        lock (_lock)
        {
            if (_last is { } last && last.Text == text && clock.GetElapsedTime(last.At) < interval)
                return false;
            _last = (text, clock.GetTimestamp());
            return true;
        }
    }

    /// <summary>Forgets the last problem, so that its return is logged at once.</summary>
    public void Reset()
    {
        lock (_lock)
            _last = null;
    }
}
