using Etcd.Protocol.History;
using Google.Protobuf;

namespace Etcd.Store.Mvcc.Changes;

/// <summary>Asks for the changes of a key or a range, which are given as in a request.</summary>
public sealed record ChangeQuery(ByteString Key, ByteString RangeEnd)
{
    /// <summary>The highest revision that counts.</summary>
    public long Newest { get; init; } = long.MaxValue;

    /// <summary>The lowest revision that counts. Revision 1 is the empty store.</summary>
    public long Oldest { get; init; } = 2;

    /// <summary>The most revisions to list.</summary>
    public int Limit { get; init; }

    public bool KeysOnly { get; init; }

    public bool WithPrevious { get; init; }

    /// <summary>For a single key, also lists the version that a compaction has kept, unless the pair before it is wanted. That version
    /// continues the later changes without a gap.</summary>
    public bool ListsKeptVersion { get; init; }

    /// <summary>Also lists the versions that a compaction has kept, although the changes between them are gone.</summary>
    public bool ListsCompacted { get; init; }

    public bool Contains(ReadOnlySpan<byte> key) => new KeyRange(Key.Span, RangeEnd.Span).Contains(key);

    /// <summary>Whether one of its keys is in another range, which is given as in a request.</summary>
    public bool Overlaps(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        Contains(key) || new KeyRange(key, rangeEnd).Contains(Key.Span);
}

/// <summary>A revision's changes, with what identifies the request that made the first of them.</summary>
/// <param name="ValueCrc">The CRC-32C of the value that it has put.</param>
/// <param name="DeletedLease">The lease of the key that it has deleted: 0 for none, null if that is unknown.</param>
public sealed record FoundChange(RevisionChanges Changes, uint ValueCrc, long? DeletedLease)
{
    private const int BytesPerObject = 300;

    public long Revision => Changes.Revision;

    /// <summary>The memory that it takes, about.</summary>
    public long Bytes { get; } = Changes.CalculateSize() + (BytesPerObject * (1L + Changes.Events.Count));
}

/// <param name="Changes">Newest first.</param>
/// <param name="NextRevision">No change after this revision is missing from the list.</param>
/// <param name="HasMore">The store has the change of <paramref name="NextRevision"/>.</param>
public sealed record ChangePage(IReadOnlyList<FoundChange> Changes, long NextRevision, bool HasMore);
