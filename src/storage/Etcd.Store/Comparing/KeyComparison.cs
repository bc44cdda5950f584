using Etcd.Bolt;
using Etcd.Protocol.Wire;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Google.Protobuf;

namespace Etcd.Store.Comparing;

/// <summary>Compares the bucket <c>key</c> of two plain databases, byte by byte.</summary>
/// <remarks>A compaction may be under way, and releases keep different tombstones. So a compacted record that only one side has counts
/// only if it changes what a client reads.</remarks>
public sealed class KeyComparison(BoltReadTransaction left, BoltReadTransaction right, CancellationToken cancellationToken)
{
    private const long MostResidentBytes = 64 << 20;

    private readonly long _compacted = Math.Max(StoredContent.ReadCompactedRevision(left), StoredContent.ReadCompactedRevision(right));
    private readonly HashSet<ByteString> _unevenlyCompacted = [];
    private long _residentBytes, _differences, _firstRevision = long.MaxValue;

    /// <summary>The records that both databases have, so far. Any thread.</summary>
    public long Records { get; private set; }

    /// <summary>The revision of the newest value that both databases have.</summary>
    public long NewestPut { get; private set; }

    /// <param name="lastRevision">Later records are left out.</param>
    /// <returns>Null if both have the same keys and history.</returns>
    public Difference? Run(long lastRevision = long.MaxValue)
    {
        BoltCursor first = RecordsOf(left), second = RecordsOf(right);
        for (bool inFirst = first.First(), inSecond = second.First(); inFirst || inSecond;)
        {
            int order = !inFirst ? 1 : !inSecond ? -1 : first.Key.SequenceCompareTo(second.Key);
            ReadOnlySpan<byte> record = order <= 0 ? first.Value : second.Value;
            long revision = RevisionKey.Parse(order <= 0 ? first.Key : second.Key, out bool isTombstone).Main;
            if (revision > lastRevision)
                break;
            if (order != 0 && revision <= _compacted)
                _unevenlyCompacted.Add(KeyOf(record));
            else if (order != 0 || !record.SequenceEqual(second.Value))
                Count(revision);
            else if (!isTombstone)
                NewestPut = revision;
            Records += order == 0 ? 1 : 0;
            Pass(record.Length);
            (inFirst, inSecond) = (order <= 0 ? first.Next() : inFirst, order >= 0 ? second.Next() : inSecond);
        }
        if (_unevenlyCompacted.Count > 0)
            CompareAtCompaction();
        return _differences == 0 ? null : new Difference("key", _differences, _firstRevision);
    }

    /// <summary>Whether the right database can be a later state of the left one, judged by the left one's newest record.</summary>
    public bool MayBeOneHistory()
    {
        BoltCursor newest = RecordsOf(left);
        return !newest.Last() || (right.Bucket(BucketNames.Of(Bucket.Key)).TryGet(newest.Key, out ReadOnlySpan<byte> later)
            ? later.SequenceEqual(newest.Value)
            : RevisionKey.Parse(newest.Key, out _).Main <= StoredContent.ReadCompactedRevision(right));
    }

    private static BoltCursor RecordsOf(BoltReadTransaction database) => database.Bucket(BucketNames.Of(Bucket.Key)).Cursor();

    private static ByteString KeyOf(ReadOnlySpan<byte> record) => ByteString.CopyFrom(KeyValueFields.Parse(record).Key);

    private void CompareAtCompaction()
    {
        HashSet<Revision> inOne = [.. LiveAtCompaction(left)];
        inOne.SymmetricExceptWith(LiveAtCompaction(right));
        foreach (Revision revision in inOne)
            Count(revision.Main);
    }

    private Revision[] LiveAtCompaction(BoltReadTransaction database)
    {
        Dictionary<ByteString, Revision> live = [];
        BoltCursor records = RecordsOf(database);
        for (bool found = records.First(); found; found = records.Next())
        {
            Revision revision = RevisionKey.Parse(records.Key, out bool isTombstone);
            if (revision.Main > _compacted)
                break;
            Pass(records.Value.Length);
            if (!_unevenlyCompacted.TryGetValue(KeyOf(records.Value), out ByteString? key))
                continue;
            if (isTombstone)
                live.Remove(key);
            else
                live[key] = revision;
        }
        return [.. live.Values];
    }

    private void Count(long revision) => (_differences, _firstRevision) = (_differences + 1, Math.Min(_firstRevision, revision));

    /// <summary>Releases the pages that were read, so that the files may be larger than the memory.</summary>
    private void Pass(int bytes)
    {
        if ((_residentBytes += bytes) < MostResidentBytes)
            return;
        cancellationToken.ThrowIfCancellationRequested();
        left.ReleasePages();
        right.ReleasePages();
        _residentBytes = 0;
    }
}
