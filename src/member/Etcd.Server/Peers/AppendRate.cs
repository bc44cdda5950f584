namespace Etcd.Server.Peers;

/// <summary>How many appends passed lately: over the last 200 of them, while there was one within a second. Guarded by its owner.</summary>
internal sealed class AppendRate(TimeProvider clock)
{
    private const int Remembered = 200;

    private readonly Queue<(long At, long Bytes)> _recent = new(Remembered);
    private long _lastAt;
    private long _bytes;

    public ulong Count { get; private set; }

    public void Add(long bytes)
    {
        Count++;
        if (_recent.Count == Remembered)
            _bytes -= _recent.Dequeue().Bytes;
        _lastAt = clock.GetTimestamp();
        _recent.Enqueue((_lastAt, bytes));
        _bytes += bytes;
    }

    /// <returns>Appends and bytes per second.</returns>
    public (double Appends, double Bytes) PerSecond()
    {
        if (_recent.Count < 2 || clock.GetElapsedTime(_lastAt) > TimeSpan.FromSeconds(1))
            return default;
        double seconds = clock.GetElapsedTime(_recent.Peek().At, _lastAt).TotalSeconds;
        return seconds > 0 ? (_recent.Count / seconds, _bytes / seconds) : default;
    }
}
