using System.Diagnostics;
using Etcd.Benchmarks.Load.Everyday;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Kubernetes;

/// <summary>The waits of one kind of request, in all and in each minute. Thread-safe.</summary>
internal sealed class Minutes
{
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Durations _all = new();
    private readonly Dictionary<int, Durations> _minutes = [];
    private TimeSpan _slowest;

    public void AddSince(long timestamp)
    {
        lock (_all)
        {
            int minute = (int)Stopwatch.GetElapsedTime(_started).TotalMinutes;
            if (!_minutes.TryGetValue(minute, out Durations? durations))
                _minutes[minute] = durations = new Durations();
            durations.AddSince(timestamp);
            _all.AddSince(timestamp);
            _slowest = TimeSpan.FromTicks(Math.Max(_slowest.Ticks, Stopwatch.GetElapsedTime(timestamp).Ticks));
        }
    }

    /// <summary>In milliseconds.</summary>
    public void PrintAs(string name)
    {
        if (_all.Count == 0)
            return;
        Print($"{name}_count", _all.Count);
        Print($"{name}_p50", _all.Percentile(50) / 1000);
        Print($"{name}_p99", _all.Percentile(99) / 1000);
        Print($"{name}_worst_minute_p99", _minutes.Values.Max(static minute => minute.Percentile(99)) / 1000);
        if (_minutes.Count > 2)
        {
            IEnumerable<string> each =
                _minutes.OrderBy(static pair => pair.Key).Select(static pair => $"{pair.Value.Percentile(99) / 1000:0}");
            Console.Error.WriteLine($"{name}, p99 of each minute in ms: {string.Join(' ', each)}");
        }
        Print($"{name}_slowest", _slowest.TotalMilliseconds);
    }
}
