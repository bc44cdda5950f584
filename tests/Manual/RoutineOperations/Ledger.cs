namespace RoutineOperations;

/// <summary>The writes in an object's life, in their order.</summary>
internal enum Change
{
    Added,
    Modified,
    Deleted,
}

/// <summary>What the writers were told and what the watch has delivered. Safe for several threads.</summary>
internal sealed class Ledger
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (Change? Acknowledged, Change Sent)> _objects = [];
    private readonly HashSet<(string Name, Change Change)> _watched = [];
    private readonly List<string> _disorder = [];
    private long _watchedRevision;

    /// <summary>The objects whose creation was acknowledged.</summary>
    public IReadOnlyList<string> Names
    {
        get
        {
            lock (_lock)
                return [.. _objects.Where(static one => one.Value.Acknowledged is not null).Select(static one => one.Key)];
        }
    }

    /// <summary>What an object holds after a change.</summary>
    public static string Text(string name, Change change) => $"<{name} {change}>";

    public void Sent(string name, Change change)
    {
        lock (_lock)
            _objects[name] = (_objects.GetValueOrDefault(name).Acknowledged, change);
    }

    public void Acknowledged(string name, Change change)
    {
        lock (_lock)
            _objects[name] = (change, change);
    }

    public void Watched(string name, Change change, long revision)
    {
        lock (_lock)
        {
            if (!_watched.Add((name, change)) || revision <= _watchedRevision)
                _disorder.Add($"{Text(name, change)} came again or late: revision {revision} after {_watchedRevision}");
            _watchedRevision = revision;
        }
    }

    public IReadOnlyList<string> FaultsOfWatch()
    {
        lock (_lock)
        {
            IEnumerable<string> missed =
                from one in _objects
                from change in Enum.GetValues<Change>()
                where change <= one.Value.Acknowledged && !_watched.Contains((one.Key, change))
                select $"missed {Text(one.Key, change)}";
            return [.. _disorder, .. missed];
        }
    }

    /// <summary>A write that failed may or may not have taken effect.</summary>
    /// <param name="stored">The value of each object in a store.</param>
    public IReadOnlyList<string> FaultsOfStore(IReadOnlyDictionary<string, string> stored)
    {
        bool IsAfter(string name, Change? change) => change is null or Change.Deleted
            ? !stored.ContainsKey(name)
            : stored.GetValueOrDefault(name, "").Contains(Text(name, change.Value), StringComparison.Ordinal);

        lock (_lock)
        {
            return
            [
                .. _objects.Where(one => !IsAfter(one.Key, one.Value.Acknowledged) && !IsAfter(one.Key, one.Value.Sent))
                    .Select(static one => $"{one.Key} is not as it was acknowledged: {one.Value.Acknowledged}"),
                .. stored.Keys.Where(name => !_objects.ContainsKey(name)).Select(static name => $"{name} was never written"),
            ];
        }
    }
}
