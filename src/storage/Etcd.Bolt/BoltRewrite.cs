using Etcd.Bolt.Audit;
using Etcd.Foundation;

namespace Etcd.Bolt;

/// <summary>Writes a tightly packed copy of a database that is in use. Its one large bucket, which only grows at its end meanwhile, is
/// copied a part at a time; the others are copied at the end, when the caller holds commits back.</summary>
/// <remarks>One thread at a time. The caller deletes the file of a copy that it does not finish.</remarks>
public sealed class BoltRewrite : IDisposable
{
    private readonly BoltDatabase _target;
    private readonly byte[] _bucket;
    private readonly bool _noSync;
    private byte[]? _lastKey;

    internal BoltRewrite(BoltDatabase target, byte[] bucket, bool noSync) => (_target, _bucket, _noSync) = (target, bucket, noSync);

    /// <summary>Length of the copy so far.</summary>
    public long SizeBytes => _target.SizeBytes;

    /// <summary>Set before the first record is copied. Null copies records as they are.</summary>
    public IRewriteConverter? Converter { get; set; }

    /// <summary>Copies the next records of the large bucket, and syncs them.</summary>
    /// <param name="source">The state of the last call, or a later one. No record of the bucket was changed or deleted in between.</param>
    /// <param name="maxBytes">How much to copy, about.</param>
    /// <returns>False if the copy has all records of this state.</returns>
    public bool CopyNext(BoltReadTransaction source, long maxBytes)
    {
        BoltCursor records = source.Bucket(_bucket).Cursor();
        if (_lastKey is not null && !(records.Seek(_lastKey) && records.Key.SequenceEqual(_lastKey)))
            throw OutOfOrder(source);
        bool isAt = _lastKey is null ? records.First() : records.Next();
        if (!isAt && _lastKey is not null)
            return false;
        using BoltWriteTransaction transaction = _target.BeginWrite();
        BoltWriteBucket copy = transaction.CreateBucketIfMissing(_bucket);
        copy.FillPercent = Compaction.FillPercent;
        copy.Tree.KeepsLargeLastLeaf = true;
        ReadOnlySpan<byte> last = _lastKey;
        for (long bytes = 0; isAt && bytes < maxBytes; isAt = records.Next())
        {
            if (records.Key.SequenceCompareTo(last) <= 0)
                throw OutOfOrder(source);
            last = records.Key;
            copy.Put(last, Converter is null ? records.Value : Converter.ConvertValue(last, records.Value));
            bytes += Compaction.BytesOf(last, records.Value);
        }
        transaction.Commit();
        _lastKey = last.IsEmpty ? null : last.ToArray();
        // Not SyncBehind: on a disk that never rests, the log's syncs take longer.
        if (!_noSync)
            _target.File.SyncData();
        _target.File.LeaveCache(source.SizeBytes);
        return isAt;
    }

    /// <summary>Copies all that is left. The copy then has exactly this state, is durable and is closed.</summary>
    /// <returns>For an open with the <see cref="BoltOptions.ChecksumPath"/> of the source.</returns>
    public KnownPages Finish(BoltReadTransaction source)
    {
        while (CopyNext(source, Compaction.BytesPerCommit))
        {
        }
        new Compaction(source, _target, Compaction.FillPercent, int.MaxValue, CancellationToken.None)
            .Run(except: name => name.SequenceEqual(_bucket) || Converter?.Writes(name) == true);
        if (Converter is not null)
        {
            using BoltWriteTransaction transaction = _target.BeginWrite();
            Converter.WriteBuckets(source, transaction);
            transaction.Commit();
        }
        _target.CutFile();
        if (!_noSync)
            _target.File.SyncData();
        using (_target)
            return _target.DescribePages();
    }

    public void Dispose() => _target.Dispose();

    // Going on from a damaged key would leave records out.
    private static CorruptException OutOfOrder(BoltReadTransaction source) => source.View.Corrupt(-1, "keys are not in ascending order");
}
