namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>What became of a flood's connections, or of its writes. Thread-safe.</summary>
internal sealed class Tally
{
    private int _tried, _served, _waiting, _rejected;

    public int Tried => _tried;

    public int Served => _served;

    /// <summary>Kept open for at least a second without a response: the member holds the request, so that is load, too.</summary>
    public int Waiting => _waiting;

    /// <summary>Rejected with a status, or disconnected before any response.</summary>
    public int Rejected => _rejected;

    /// <summary>A response that says that the request itself is wrong, so that it cannot load the member.</summary>
    public string? Mistake { get; set; }

    public void CountTried() => Interlocked.Increment(ref _tried);

    public void CountServed() => Interlocked.Increment(ref _served);

    public void CountWaiting() => Interlocked.Increment(ref _waiting);

    public void CountRejected() => Interlocked.Increment(ref _rejected);
}
