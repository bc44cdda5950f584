using Etcd.Store.Mvcc;

namespace Etcd.Server.Corruption;

/// <summary>This member's hashes during one round of comparisons: each reads the whole key space, so peers at the same revision share one.
/// Thread-safe.</summary>
/// <param name="compute">Null if the revision is compacted or not reached.</param>
internal sealed class OwnHashes(Func<long, KeyValueHash?> compute)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, KeyValueHash> _known = [];

    public KeyValueHash? At(long revision)
    {
        lock (_lock)
        {
            if (_known.TryGetValue(revision, out KeyValueHash known))
                return known;
            return compute(revision) is { } hash ? _known[revision] = hash : null;
        }
    }
}
