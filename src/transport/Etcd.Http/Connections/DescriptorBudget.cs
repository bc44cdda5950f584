using Etcd.Foundation.Platform;

namespace Etcd.Http;

/// <summary>The file descriptors of a process, and the accepted connections that use them. Thread-safe.</summary>
/// <param name="descriptors">Null if their number is not limited.</param>
public sealed class DescriptorBudget(long? descriptors)
{
    private long _connections;

    /// <summary>That of this process. Raises its limit as far as the system allows.</summary>
    public static DescriptorBudget OfProcess { get; } = new(DescriptorLimit.Raise());

    /// <summary>How many connections may be open if that many descriptors stay reserved for other purposes.</summary>
    public long MostConnections(int reserved) => descriptors is { } limit ? Math.Max(limit - reserved, limit / 4) : long.MaxValue;

    /// <summary>How many more of those connections may be opened.</summary>
    public long FreeConnections(int reserved) => MostConnections(reserved) - Interlocked.Read(ref _connections);

    internal long Add() => Interlocked.Increment(ref _connections);

    internal long Remove() => Interlocked.Decrement(ref _connections);
}
