using Etcd.Store.Comparing;

namespace Etcd.Archive.Recovery;

/// <summary>The result of a <see cref="ComparedReplay"/>. It names no key, value or user.</summary>
public sealed class ReplayComparison
{
    /// <summary>How many entries of each kind were applied, rejected ones included.</summary>
    public SortedDictionary<string, long> Entries { get; } = new(StringComparer.Ordinal);

    public List<Difference> Differences { get; } = [];

    /// <summary>Describes the entry that this server rejected just before the first difference in the keys; null if it did not.</summary>
    public string? Suspect { get; internal set; }

    /// <summary>Before the first entry.</summary>
    public long FirstRevision { get; internal set; }

    public long LastRevision { get; internal set; }

    /// <summary>What was overwritten up to this revision is in neither database.</summary>
    public long CompactedRevision { get; internal set; }

    /// <summary>The records of keys that both databases have.</summary>
    public long Records { get; internal set; }

    /// <inheritdoc cref="KeyComparison.NewestPut"/>
    public long NewestComparedPut { get; internal set; }

    /// <summary>The entries have written v2 keys, which are in no database.</summary>
    public bool HasV2Keys { get; internal set; }
}
