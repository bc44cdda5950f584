using ClusterFaults.History;

namespace ClusterFaults.Clients;

/// <summary>Compares a history with what the client library promises.</summary>
internal static class ClientHistoryCheck
{
    /// <returns>A sentence for each contradiction.</returns>
    public static IReadOnlyList<string> Judge(ClientHistory history) => [.. Watches(history), .. Writes(history), .. Leases(history), .. Holds(history)];

    // The watches cover every key that is written, so each revision has to appear.
    private static IEnumerable<string> Watches(ClientHistory history)
    {
        Change[] first = [.. history.Watches[0].Select(static seen => seen.Change)];
        foreach ((Change before, Change after) in first.Zip(first.Skip(1)).Where(static pair => pair.Second.Revision - pair.First.Revision is not (0 or 1)))
            yield return $"a watch went from revision {before.Revision} to {after.Revision}";
        foreach ((Change change, _) in first.CountBy(static change => change).Where(static count => count.Value > 1))
            yield return $"a watch reported {change} twice";
        if (history.Watches.Exists(watch => !watch.Select(static seen => seen.Change).SequenceEqual(first)))
            yield return "the watches reported different changes";
    }

    private static IEnumerable<string> Writes(ClientHistory history)
    {
        ILookup<string?, long> revisions = history.Watches[0].ToLookup(static seen => seen.Change.Value, static seen => seen.Change.Revision, StringComparer.Ordinal);
        foreach ((string value, long? told) in history.Writes)
        {
            long actual = revisions[value].FirstOrDefault();
            if (revisions[value].Distinct().Skip(1).Any())
                yield return $"{value} was written twice";
            else if (told is not null && told != actual)
                yield return $"{value} is at revision {actual}, but its writer was told {told} (0: not written)";
        }
    }

    private static IEnumerable<string> Leases(ClientHistory history)
    {
        ILookup<string, long> deleted = history.Watches.SelectMany(static watch => watch).Where(static seen => seen.Change.Value is null)
            .ToLookup(static seen => seen.Change.Key, static seen => seen.Time, StringComparer.Ordinal);
        foreach ((string key, long until, _) in history.Leases)
        {
            if (!deleted.Contains(key))
                yield return $"{key} outlived its lease";
            else if (deleted[key].Min() < until)
                yield return $"{key} was deleted while its session counted as alive";
        }
    }

    private static IEnumerable<string> Holds(ClientHistory history)
    {
        var holds = history.Holds.OrderBy(static hold => hold.From).ToList();
        foreach (var (earlier, later) in holds.Zip(holds.Skip(1)))
        {
            if (later.From < earlier.Until)
                yield return $"two holders at once, with the fencing tokens {earlier.FencingToken} and {later.FencingToken}";
            if (later.FencingToken <= earlier.FencingToken)
                yield return $"fencing token {later.FencingToken} came after {earlier.FencingToken}";
        }
    }
}
