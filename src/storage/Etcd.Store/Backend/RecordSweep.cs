using Etcd.Bolt;
using Etcd.Foundation.FailPoints;

namespace Etcd.Store.Backend;

/// <summary>Decides which records a compaction removes.</summary>
internal interface IRecordJudge
{
    /// <param name="stored">Is at the record.</param>
    /// <param name="value">Decrypted.</param>
    /// <returns>False to delete the record.</returns>
    bool Keep(Revision revision, bool tombstone, BoltCursor stored, ReadOnlySpan<byte> value);
}

/// <summary>One batch of deletions in bucket <c>key</c>.</summary>
/// <param name="From">First revision to look at.</param>
/// <param name="LastMain">Last main revision to look at.</param>
/// <param name="Limit">Records to look at, at most.</param>
/// <param name="DoneMark">Stored in the same transaction when the batch reaches the end.</param>
internal sealed record RecordSweep(Revision From, long LastMain, int Limit, Bucket DoneBucket, byte[] DoneKey, byte[] DoneMark)
{
    /// <summary>Of the records that a batch reads, perhaps from the disk: commits wait meanwhile.</summary>
    private static int MaxBytes => Foundation.FailPoints.Limit.Of(8 << 20, least: 128);

    /// <summary>Where the next batch begins.</summary>
    public Revision Next { get; private set; }

    /// <summary>Nothing up to <see cref="LastMain"/> is left to look at.</summary>
    public bool IsDone { get; private set; }

    public int Deleted { get; private set; }

    /// <param name="memoryBytes">The judge may keep a copy of each key, so a batch reads no more than this.</param>
    public void Run(BoltWriteTransaction transaction, DatabaseFormat format, IRecordJudge judge, long memoryBytes)
    {
        FailPoint.Reach("compactAfterAcquiredBatchTxLock");
        BoltWriteBucket records = transaction.Bucket(BucketNames.Of(Bucket.Key));
        records.FillPercent = CommitWriter.RecordsFillPercent; // Merged pages become full, too.
        BoltCursor cursor = records.Cursor();
        Span<byte> key = stackalloc byte[RevisionKey.TombstoneBytes];
        List<(Revision Revision, bool IsTombstone)> doomed = [];
        byte[]? buffer = null;
        int visited = 0;
        long bytes = 0, maxBytes = Math.Min(MaxBytes, memoryBytes);
        Next = From;
        for (bool found = cursor.Seek(RevisionKey.Write(key, From)); found && visited < Limit && bytes < maxBytes; found = cursor.Next(), visited++)
        {
            Revision revision = RevisionKey.Parse(cursor.Key, out bool tombstone);
            if (revision.Main > LastMain)
                break;
            if (!judge.Keep(revision, tombstone, cursor, format.ReadRecord(cursor.Key, cursor.Value, ref buffer)))
                doomed.Add((revision, tombstone));
            bytes += cursor.Value.Length;
            Next = revision with { Sub = revision.Sub + 1 };
        }
        foreach ((Revision revision, bool tombstone) in doomed)
            records.Delete(RevisionKey.Write(key, revision, tombstone));
        Deleted = doomed.Count;
        IsDone = visited < Limit && bytes < maxBytes;
        if (!IsDone)
            return;
        FailPoint.Reach("compactBeforeSetFinishedCompact");
        transaction.Bucket(BucketNames.Of(DoneBucket)).Put(DoneKey, DoneMark);
        FailPoint.Reach("compactAfterSetFinishedCompact");
    }
}
