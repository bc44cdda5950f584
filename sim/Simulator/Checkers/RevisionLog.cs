using Etcd.Protocol.Kv;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>One change of one key.</summary>
/// <param name="Value">Null: deleted.</param>
internal readonly record struct LoggedChange(string Key, string? Value, long CreateRevision, long Version, long Lease);

/// <summary>All changes of one revision.</summary>
/// <param name="FirstSeen">When the first member showed it.</param>
internal sealed record LoggedRevision(long Revision, IReadOnlyList<LoggedChange> Changes, TimeSpan FirstSeen, string By);

/// <summary>What happened to the key space, revision by revision, as the members tell it. They must all tell the same.</summary>
internal sealed class RevisionLog(Findings findings)
{
    private readonly SortedDictionary<long, LoggedRevision> _revisions = [];
    private readonly Dictionary<string, List<(long Revision, LoggedChange Change)>> _byKey = [];
    private long _ignoredUpTo;

    public long Last { get; private set; } = 1;

    /// <summary>Revisions up to here may be missing: they are from before a rebuilt cluster had clients.</summary>
    public long MissingUpTo { get; private set; } = 1;

    public IEnumerable<LoggedRevision> Revisions => _revisions.Values;

    /// <summary>The revisions that compactions have named.</summary>
    public HashSet<long> Compactions { get; } = [];

    public LoggedRevision? Find(long revision) => _revisions.GetValueOrDefault(revision);

    /// <summary>Ignores all revisions until <see cref="BeginAfter"/>.</summary>
    public void Suspend() => _ignoredUpTo = long.MaxValue;

    /// <summary>For a cluster that has a past.</summary>
    public void BeginAfter(long revision) => _ignoredUpTo = Last = MissingUpTo = revision;

    /// <summary>A member shows all events of one revision.</summary>
    public void Add(string member, long revision, IReadOnlyList<Event> events, TimeSpan now)
    {
        if (revision <= _ignoredUpTo)
            return;
        LoggedChange[] changes = [.. events.Select(ToChange)];
        if (_revisions.TryGetValue(revision, out LoggedRevision? known))
        {
            if (!known.Changes.SequenceEqual(changes))
                findings.Add("divergence", $"revision {revision} is {Words(known.Changes)} at {known.By} and {Words(changes)} at {member}");
            return;
        }
        foreach (LoggedChange change in changes)
        {
            if (!_byKey.TryGetValue(change.Key, out List<(long Revision, LoggedChange Change)>? history))
                _byKey[change.Key] = history = [];
            int behind = history.FindIndex(h => h.Revision > revision);
            history.Insert(behind < 0 ? history.Count : behind, (revision, change));
        }
        if (revision < Last && revision > MissingUpTo)
            findings.Add("lost event", $"revision {revision} was first shown by {member} when {Last} was known already");
        _revisions.Add(revision, new LoggedRevision(revision, changes, now, member));
        Last = Math.Max(Last, revision);
    }

    /// <summary>The last change of a key at or before the revision.</summary>
    public (long Revision, LoggedChange Change)? At(string key, long revision)
    {
        if (!_byKey.TryGetValue(key, out List<(long Revision, LoggedChange Change)>? history))
            return null;
        int low = 0, high = history.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (history[middle].Revision <= revision)
                low = middle + 1;
            else
                high = middle;
        }
        return low == 0 ? null : history[low - 1];
    }

    /// <summary>The keys in which a whole store differs from the revision. A key that does not exist is <c>default</c>.</summary>
    public IEnumerable<(string Key, LoggedChange Expected, LoggedChange Actual)> Differences(IEnumerable<KeyValue> store, long revision)
    {
        var keys = store.Select(static kv => ToChange(new Event { Kv = kv })).ToDictionary(static each => each.Key);
        foreach (string key in Keys.Union(keys.Keys))
        {
            (long Revision, LoggedChange Change)? logged = At(key, revision);
            LoggedChange expected = logged?.Change.Value is null ? default : logged.Value.Change;
            // The log may lack changes up to MissingUpTo.
            if ((MissingUpTo == 1 || logged?.Revision > MissingUpTo) && keys.GetValueOrDefault(key) != expected)
                yield return (key, expected, keys.GetValueOrDefault(key));
        }
    }

    /// <summary>Every key that ever was.</summary>
    public IEnumerable<string> Keys => _byKey.Keys;

    public static string Words(IEnumerable<LoggedChange> changes) => $"[{string.Join(", ", changes.Select(static c => $"{c.Key}={c.Value ?? "deleted"} v{c.Version}{(c.Lease != 0 ? $" lease {c.Lease}" : "")}"))}]";

    public static LoggedChange ToChange(Event e) => new(
        e.Kv.Key.ToStringUtf8(),
        e.Type == Event.Types.EventType.Delete ? null : e.Kv.Value.ToStringUtf8(),
        e.Kv.CreateRevision,
        e.Kv.Version,
        e.Kv.Lease);
}
