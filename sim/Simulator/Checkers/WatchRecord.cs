using Etcd.Protocol.Rpc;

namespace Etcd.Simulation.Checkers;

/// <summary>What one watch of a client got, over all streams on which it was resumed.</summary>
internal sealed class WatchRecord(string watcher, string key, string? rangeEnd, bool withoutDeletes, bool withPrevious)
{
    private readonly List<WatchResponse> _responses = [];

    public string Watcher => watcher;

    public string Key => key;

    public string? RangeEnd => rangeEnd;

    public bool WithoutDeletes => withoutDeletes;

    public bool WithoutPuts { get; init; }

    public bool WithPrevious => withPrevious;

    /// <summary>First revision that it must get; 0 until the first stream told it.</summary>
    public long From { get; set; }

    /// <summary>Where it goes on: everything before was received, or cannot be any more.</summary>
    public long Resume { get; set; }

    /// <summary>Revisions that compaction took away before the watch got there: first and last.</summary>
    public List<(long First, long Last)> Gaps { get; } = [];

    public IReadOnlyList<WatchResponse> Responses => _responses;

    public void Add(WatchResponse response) => _responses.Add(response);

    public bool Covers(string candidate) => rangeEnd is null
        ? candidate == key
        : string.CompareOrdinal(candidate, key) >= 0 && (rangeEnd == "\0" || string.CompareOrdinal(candidate, rangeEnd) < 0);
}
