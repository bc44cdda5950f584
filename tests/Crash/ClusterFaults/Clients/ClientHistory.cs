using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterFaults.History;
using Etcd.Client;

namespace ClusterFaults.Clients;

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

    /// <summary>When <see cref="Session.Lost"/> was cancelled, by the key of the lease.</summary>
    public ConcurrentDictionary<string, long> SessionEnds { get; } = new(StringComparer.Ordinal);

    /// <summary>Each fault, and when it began.</summary>
    public List<(string Name, long Time)> Faults { get; } = [];

    /// <summary>How often a repeated transaction of a lock failed, by error.</summary>
    public ConcurrentDictionary<string, int> RepeatedErrors { get; } = new(StringComparer.Ordinal);

    public void Record(FailedAttempt attempt)
    {
        if (attempt.Attempt > 0 && attempt.Method.EndsWith("/Txn", StringComparison.Ordinal))
            RepeatedErrors.AddOrUpdate(attempt.Problem, 1, static (_, count) => count + 1);
    }

    /// <summary>A sentence for each key that was deleted before its session had ended, however briefly before.</summary>
    public IEnumerable<string> EarlyDeletes() =>
        from seen in Watches.SelectMany(static watch => watch).Where(static seen => seen.Change.Value is null)
            .OrderBy(static seen => seen.Time).DistinctBy(static seen => seen.Change.Key, StringComparer.Ordinal)
        let end = SessionEnds.GetValueOrDefault(seen.Change.Key)
        where end > seen.Time
        select $"{seen.Change.Key} was deleted {Stopwatch.GetElapsedTime(seen.Time, end).TotalMilliseconds:0} ms before its session ended; " +
            $"the last faults: {string.Join(", ", Faults.Where(fault => fault.Time < seen.Time).TakeLast(2).Select(static fault => fault.Name))}";

    public override string ToString() =>
        $"{Writes.Count} writes ({Writes.Values.Count(static revision => revision is null)} with an unknown result), " +
        $"{Leases.Count} leases ({Leases.Count(static lease => lease.WasLost)} lost), {Holds.Count} locks";
}
