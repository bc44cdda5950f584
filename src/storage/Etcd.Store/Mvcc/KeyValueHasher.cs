using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc;

/// <summary>A hash over the key space (HashKVResponse, fields 2 to 4).</summary>
/// <param name="Hash">CRC-32C.</param>
/// <param name="CompactRevision">Compacted revision when it was computed; -1 if never compacted.</param>
/// <param name="Revision">Revision up to which records were hashed.</param>
public readonly record struct KeyValueHash(uint Hash, long CompactRevision, long Revision);

/// <summary>Feeds records to the hash that members compare (docs/formats/disk.md#hashkv).</summary>
/// <param name="compactRevision">Records up to here count only if they are kept.</param>
/// <param name="revision">Records above are left out.</param>
/// <param name="keepsAny">False if no record at all is kept: then, as in etcd, nothing is left out.</param>
internal struct KeyValueHasher(long compactRevision, long revision, bool keepsAny)
{
    private uint _crc = Crc32C.Compute(BucketNames.Of(Bucket.Key));

    public readonly KeyValueHash Result => new(_crc, compactRevision, revision);

    /// <summary>Whether it depends on the index if a record of this revision counts.</summary>
    public readonly bool NeedsKeep(Revision record) => keepsAny && record.Main <= compactRevision;

    /// <param name="kept">A compaction keeps it; ignored unless <see cref="NeedsKeep"/>.</param>
    public readonly bool Counts(Revision record, bool tombstone, bool kept) =>
        record.Main <= revision && (kept || !NeedsKeep(record))
        // Compat: older servers removed a tombstone at the compacted revision, newer ones keep it; nobody hashes it.
        && !(tombstone && record.Main == compactRevision);

    /// <summary>Takes the raw key and value of a record that <see cref="Counts"/>.</summary>
    /// <param name="pages">The cursor that has read it, unless it is pending.</param>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, BoltCursor pages) =>
        _crc = pages.UpdateCrc(Crc32C.Update(_crc, key), value);
}
