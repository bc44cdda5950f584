using System.Diagnostics;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>Measured times and their percentiles.</summary>
internal sealed class Durations
{
    private readonly List<long> _ticks = new(capacity: 1 << 18);

    public int Count => _ticks.Count;

    public void AddSince(long timestamp) => _ticks.Add(Stopwatch.GetTimestamp() - timestamp);

    public void Clear() => _ticks.Clear();

    /// <summary>In microseconds.</summary>
    public double Percentile(int percent)
    {
        _ticks.Sort();
        return _ticks[(int)((long)Count * percent / 100)] * 1e6 / Stopwatch.Frequency;
    }

    public void Print(string prefix)
    {
        Shorthand.Print(prefix + "p50", Percentile(50));
        Shorthand.Print(prefix + "p99", Percentile(99));
    }
}
