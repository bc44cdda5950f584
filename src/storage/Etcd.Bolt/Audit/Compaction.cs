using System.Runtime.CompilerServices;

namespace Etcd.Bolt.Audit;

/// <summary>Copies all records of a database into an empty one, in order, so that pages come out full.</summary>
internal sealed class Compaction(BoltReadTransaction source, BoltDatabase target, double fillPercent, int recordsPerCommit, CancellationToken cancellation)
{
    /// <summary>As etcd fills pages when it copies a database.</summary>
    public const double FillPercent = 0.9;

    /// <summary>A transaction keeps a copy of its records in memory.</summary>
    public const int BytesPerCommit = 8 << 20;

    // Names of the buckets from the root to the one being copied: a commit ends all bucket objects, so they are found again.
    private readonly List<byte[]> _path = [];
    private BoltWriteTransaction? _transaction;
    private int _records;
    private long _bytes;

    /// <summary>The disk works beside the copy. Only for tools (<see cref="Foundation.Files.IFile.StartSync"/>).</summary>
    public bool StartsSyncs { get; init; }

    /// <summary>Memory that a record takes in a transaction, about.</summary>
    public static long BytesOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => 64L + key.Length + value.Length;

    /// <param name="except">Whether a top-level bucket is left out.</param>
    public void Run(Func<ReadOnlySpan<byte>, bool>? except = null)
    {
        _transaction = target.BeginWrite();
        try
        {
            BoltCursor names = source.Cursor();
            for (bool isAt = names.First(); isAt; isAt = names.Next())
            {
                if (except?.Invoke(names.Key) != true)
                    CopyNested(names.Key, source.Bucket(names.Key));
            }
            _transaction.Commit();
        }
        finally
        {
            _transaction.Dispose();
        }
    }

    private void CopyNested(ReadOnlySpan<byte> name, BoltBucket from)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack(); // The file decides how deep buckets are nested.
        byte[] ownName = name.ToArray();
        BoltWriteBucket to = _path.Count == 0 ? _transaction!.CreateBucket(ownName) : Here().CreateBucket(ownName);
        if (from.Sequence != 0)
            to.Sequence = from.Sequence;
        _path.Add(ownName);
        Copy(from);
        _path.RemoveAt(_path.Count - 1);
    }

    private void Copy(BoltBucket from)
    {
        BoltWriteBucket to = Here();
        BoltCursor records = from.Cursor();
        for (bool isAt = records.First(); isAt; isAt = records.Next())
        {
            if (records.IsBucket)
            {
                CopyNested(records.Key, from.Bucket(records.Key));
                to = Here();
                continue;
            }
            if (_records++ == recordsPerCommit || _bytes >= BytesPerCommit)
            {
                to = CommitAndGoOn();
                (_records, _bytes) = (1, 0);
            }
            _bytes += BytesOf(records.Key, records.Value);
            to.Put(records.Key, records.Value);
        }
    }

    private BoltWriteBucket CommitAndGoOn()
    {
        cancellation.ThrowIfCancellationRequested();
        _transaction!.Commit();
        if (StartsSyncs)
            target.File.StartSync();
        _transaction = target.BeginWrite();
        return Here();
    }

    private BoltWriteBucket Here()
    {
        BoltWriteBucket bucket = _transaction!.Bucket(_path[0]);
        bucket.FillPercent = fillPercent;
        foreach (byte[] name in _path.Skip(1))
        {
            bucket = bucket.Bucket(name);
            bucket.FillPercent = fillPercent;
        }
        bucket.Tree.KeepsLargeLastLeaf = true;
        return bucket;
    }
}
