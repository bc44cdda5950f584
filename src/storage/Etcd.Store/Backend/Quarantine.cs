using Etcd.Bolt;
using Etcd.Foundation;

namespace Etcd.Store.Backend;

/// <summary>The records that a lone member knows to be damaged and keeps from its clients, until a compaction removes them
/// (docs/formats/checksums.md#damaged-records). Immutable.</summary>
internal sealed class Quarantine
{
    private const byte Version = 1;
    private const int ItemBytes = RevisionKey.TombstoneBytes;

    private readonly SortedDictionary<Revision, bool> _isTombstone;

    private Quarantine(SortedDictionary<Revision, bool> isTombstone) =>
        (_isTombstone, LastMain) = (isTombstone, isTombstone.Keys.Max().Main);

    /// <summary>The newest revision with a damaged record.</summary>
    public long LastMain { get; }

    /// <summary>Keys in bucket <c>key</c>, oldest first.</summary>
    public IEnumerable<byte[]> Keys =>
        _isTombstone.Select(static pair => RevisionKey.Write(new byte[ItemBytes], pair.Key, pair.Value).ToArray());

    /// <param name="keys">Of bucket <c>key</c>.</param>
    /// <returns>Null if there are none.</returns>
    public static Quarantine? Of(IEnumerable<byte[]> keys)
    {
        SortedDictionary<Revision, bool> records = [];
        foreach (byte[] key in keys)
        {
            Revision revision = RevisionKey.Parse(key, out bool isTombstone);
            records[revision] = isTombstone;
        }
        return records.Count == 0 ? null : new Quarantine(records);
    }

    /// <returns>The stored list without what was compacted since; null if nothing is left.</returns>
    public static Quarantine? Read(BoltReadTransaction reading)
    {
        if (!reading.Bucket(BucketNames.Of(Bucket.Meta)).TryGet(BucketNames.DamagedRecords, out ReadOnlySpan<byte> stored)
            || stored is not [Version, ..])
            return null;
        BoltBucket records = reading.Bucket(BucketNames.Of(Bucket.Key));
        return Of(stored[1..].ToArray().Chunk(ItemBytes).Select(static item => item[^1] == 0 ? item[..^1] : item)
            .Where(key => MayExist(records, key)));
    }

    public bool Contains(Revision revision) => _isTombstone.ContainsKey(revision);

    public void Write(BoltWriteTransaction transaction)
    {
        byte[] stored = new byte[1 + (_isTombstone.Count * ItemBytes)];
        stored[0] = Version;
        foreach ((int index, byte[] key) in Keys.Index())
            key.CopyTo(stored, 1 + (index * ItemBytes));
        transaction.Bucket(BucketNames.Of(Bucket.Meta)).Put(BucketNames.DamagedRecords, stored);
    }

    /// <summary>The list is committed before the new checksums, so after a crash in between its records do not match theirs.</summary>
    private static bool MayExist(BoltBucket records, byte[] key)
    {
        try
        {
            return records.AsWriteOnce().TryGet(key, out _);
        }
        catch (CorruptException)
        {
            return true;
        }
    }
}
