namespace Etcd.TestKit.Histories;

/// <summary>Holds writes with short deadlines against the store's own history: each happens once at most, not at all if the client was told
/// so, exactly where it was acknowledged, and never after a newer one if its client had been refused before.</summary>
public static class HastyWriteJudge
{
    /// <summary>A proposal may still be on its way to the leader when its client is refused.</summary>
    private static readonly TimeSpan s_onItsWay = TimeSpan.FromSeconds(3);

    /// <param name="writes">What the clients did.</param>
    /// <param name="changes">Every value that was put, with its revision, in the order of revisions.</param>
    /// <param name="missingUpTo">Revisions up to here may be missing from <paramref name="changes"/>.</param>
    /// <param name="freezes">When a member's process was stopped. What was forwarded to it stays on its way for that long.</param>
    /// <returns>Contradictions: which promise was broken, and how.</returns>
    public static IEnumerable<(string Promise, string Words)> Judge(
        IEnumerable<HastyWrite> writes, IEnumerable<(long Revision, string Value)> changes, long missingUpTo = 0,
        IReadOnlyList<(TimeSpan From, TimeSpan To)>? freezes = null)
    {
        Dictionary<string, HastyWrite> byValue = writes.ToDictionary(static write => write.Value);
        Dictionary<string, long> seen = [];
        Dictionary<string, (HastyWrite Write, long Revision)> newest = [];
        foreach ((long revision, string value) in changes)
        {
            if (!byValue.TryGetValue(value, out HastyWrite? write))
                continue;
            if (!seen.TryAdd(value, revision))
                yield return ("applied twice", $"{value} is in revision {seen[value]} and again in {revision}");
            if (write.WasRefused)
                yield return ("refused but applied", $"{write} is in revision {revision}");
            if (!newest.TryGetValue(write.Key, out (HastyWrite Write, long Revision) newer) || newer.Write.Sequence < write.Sequence)
                newest[write.Key] = (write, revision);
            else if (newer.Write.Began > LatestArrival(write, freezes ?? []))
                yield return ("refused write came back", $"{write} is in revision {revision}, after {newer.Write} in {newer.Revision}");
        }
        foreach (HastyWrite write in byValue.Values.Where(write => write.Revision > missingUpTo && seen.GetValueOrDefault(write.Value) != write.Revision))
            yield return ("acknowledged write lost", $"{write} is in revision {seen.GetValueOrDefault(write.Value)}");
    }

    /// <returns>Null for a write that got no response.</returns>
    private static TimeSpan? LatestArrival(HastyWrite write, IReadOnlyList<(TimeSpan From, TimeSpan To)> freezes)
    {
        TimeSpan? latest = write.Ended + s_onItsWay;
        foreach ((TimeSpan from, TimeSpan to) in freezes.OrderBy(static freeze => freeze.From))
        {
            if (from <= latest && to + s_onItsWay > latest)
                latest = to + s_onItsWay;
        }
        return latest;
    }
}
