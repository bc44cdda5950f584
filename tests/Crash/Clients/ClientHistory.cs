using System.Collections.Concurrent;
using Crash.History;

namespace Crash.Clients;

/// <summary>What the users of the client library were told. Times are those of one monotonic clock.</summary>
internal sealed class ClientHistory
{
    /// <summary>By value; no value is written twice. The revision of the answer, or 0 if the error said that nothing was written, or null if it left that open.</summary>
    public ConcurrentDictionary<string, long?> Writes { get; } = new(StringComparer.Ordinal);

    /// <summary>What each watch reported, and when.</summary>
    public List<List<(Change Change, long Time)>> Watches { get; } = [];

    /// <summary>The key of each lease, and until when its session counted as alive.</summary>
    public ConcurrentQueue<(string Key, long Until, bool WasLost)> Leases { get; } = new();

    /// <summary>Each time that a client had the lock.</summary>
    public ConcurrentQueue<(long FencingToken, long From, long Until)> Holds { get; } = new();

    public override string ToString() =>
        $"{Writes.Count} writes ({Writes.Values.Count(static revision => revision is null)} with an unknown result), " +
        $"{Leases.Count} leases ({Leases.Count(static lease => lease.WasLost)} lost), {Holds.Count} locks";
}
