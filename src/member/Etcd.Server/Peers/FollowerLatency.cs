namespace Etcd.Server.Peers;

/// <summary>How fast one follower acknowledges. Guarded by its owner.</summary>
internal sealed class FollowerLatency
{
    // When the oldest unacknowledged append was sent; 0 if there is none.
    private long _waitingSince;
    private ulong _succeeded, _failed;
    private double _current, _sum, _sumOfSquares, _maximum;
    private double _minimum = double.MaxValue;

    public void Sent(long now)
    {
        if (_waitingSince == 0)
            _waitingSince = now;
    }

    public void Acknowledged(TimeProvider clock)
    {
        if (_waitingSince == 0)
            return;
        _current = clock.GetElapsedTime(_waitingSince).TotalMilliseconds;
        _waitingSince = 0;
        _succeeded++;
        _sum += _current;
        _sumOfSquares += _current * _current;
        _minimum = Math.Min(_minimum, _current);
        _maximum = Math.Max(_maximum, _current);
    }

    public void Failed()
    {
        _waitingSince = 0;
        _failed++;
    }

    public FollowerCounts Snapshot(ulong id)
    {
        double average = _succeeded == 0 ? 0 : _sum / _succeeded;
        double variance = _succeeded == 0 ? 0 : Math.Max(0, _sumOfSquares / _succeeded - average * average);
        return new FollowerCounts(id, _succeeded, _failed)
        {
            Current = _current,
            Average = average,
            StandardDeviation = Math.Sqrt(variance),
            Minimum = _succeeded == 0 ? 0 : _minimum,
            Maximum = _maximum,
        };
    }
}

/// <summary>What a leader knows of one follower; latencies in milliseconds.</summary>
public sealed record FollowerCounts(ulong Id, ulong Succeeded, ulong Failed)
{
    public double Current { get; init; }

    public double Average { get; init; }

    public double StandardDeviation { get; init; }

    public double Minimum { get; init; }

    public double Maximum { get; init; }
}
