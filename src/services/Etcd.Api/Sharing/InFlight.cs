namespace Etcd.Api.Sharing;

/// <summary>What the writes of one user or prefix will add, which this member has admitted and not yet applied. Thread-safe.</summary>
internal sealed class InFlight
{
    private long _bytes, _keys;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Keys or leases that they create.</summary>
    public long Keys => Volatile.Read(ref _keys);

    public void Add(long bytes, long keys)
    {
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Add(ref _keys, keys);
    }
}

/// <summary>What one admitted write adds to an <see cref="InFlight"/> until it has ended.</summary>
internal readonly record struct Claim(InFlight Counter, long Bytes, long Keys);
