namespace ClusterFaults.History;

/// <summary>Judges what clients saw against the one history that the store tells afterwards.</summary>
/// <remarks>etcd numbers its states, so linearizability need not be searched for: an operation took effect at its header revision.
/// What is left to check: that state is the one the answer showed, and no operation that began after another had ended took effect
/// before it.</remarks>
internal static class HistoryCheck
{
    /// <returns>One sentence per contradiction; empty if the history is sound.</returns>
    public static IReadOnlyList<string> Judge(IReadOnlyCollection<Recorded> operations, IReadOnlyDictionary<long, Change> changes)
    {
        var faults = new List<string>();
        Dictionary<string, long[]> byKey = changes.Values
            .GroupBy(static change => change.Key, StringComparer.Ordinal)
            .ToDictionary(static key => key.Key, static key => key.Select(static c => c.Revision).Order().ToArray(), StringComparer.Ordinal);
        var givenTo = new Dictionary<long, Recorded>();
        foreach (Recorded operation in operations)
        {
            if (operation.IsWrite)
                JudgeWrite(operation, changes, givenTo, faults);
            else
                JudgeRead(operation, changes, byKey, faults);
        }
        JudgeOrder(operations, faults);
        return faults;
    }

    private static void JudgeWrite(Recorded write, IReadOnlyDictionary<long, Change> changes, Dictionary<long, Recorded> givenTo, List<string> faults)
    {
        if (!givenTo.TryAdd(write.HeaderRevision, write))
            faults.Add($"revision {write.HeaderRevision} was given to {write.Key}={write.Value} and to {givenTo[write.HeaderRevision].Key}={givenTo[write.HeaderRevision].Value}");
        if (!changes.TryGetValue(write.HeaderRevision, out Change? change))
            faults.Add($"acknowledged write {write.Key}={write.Value} at revision {write.HeaderRevision} is lost");
        else if (change.Key != write.Key || change.Value != write.Value)
            faults.Add($"revision {write.HeaderRevision} was acknowledged as {write.Key}={write.Value} and is {change.Key}={change.Value}");
    }

    private static void JudgeRead(Recorded read, IReadOnlyDictionary<long, Change> changes, Dictionary<string, long[]> byKey, List<string> faults)
    {
        long newest = byKey.TryGetValue(read.Key, out long[]? revisions) ? revisions.LastOrDefault(revision => revision <= read.HeaderRevision) : 0;
        string? value = newest == 0 ? null : changes[newest].Value;
        if (value != read.Value || (value is not null && newest != read.ModRevision))
            faults.Add($"a read of {read.Key} at revision {read.HeaderRevision} showed {read.Value ?? "nothing"} of {read.ModRevision}; it was {value ?? "nothing"} of {newest}");
    }

    private static void JudgeOrder(IReadOnlyCollection<Recorded> operations, List<string> faults)
    {
        var ended = new Queue<Recorded>(operations.OrderBy(static o => o.Ended));
        Recorded? newest = null; // Of those that had ended when the operation looked at began.
        foreach (Recorded operation in operations.OrderBy(static o => o.Started))
        {
            while (ended.TryPeek(out Recorded? earlier) && earlier.Ended < operation.Started)
            {
                if (newest is null || earlier.HeaderRevision > newest.HeaderRevision)
                    newest = earlier;
                ended.Dequeue();
            }
            if (newest is null)
                continue;
            bool isStale = operation.IsWrite ? operation.HeaderRevision <= newest.HeaderRevision : operation.HeaderRevision < newest.HeaderRevision;
            if (isStale)
                faults.Add($"{(operation.IsWrite ? "a write" : "a read")} of {operation.Key} took effect at revision {operation.HeaderRevision} although revision {newest.HeaderRevision} had been answered before it began");
        }
    }
}
