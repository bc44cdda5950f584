using System.Buffers.Binary;
using Etcd.Bolt;
using Etcd.Encryption;

namespace Etcd.Store.Backend;

/// <summary>Makes what <see cref="DatabaseFormat"/> reads, for one commit or one rewrite. Not thread-safe.</summary>
/// <param name="key">Null stores everything as it is.</param>
internal sealed class RecordEncoder(DataKey? key)
{
    private Cipher.Batch? _records;
    private byte[] _buffer = [];

    /// <summary>A record of bucket <c>key</c> as it is stored, valid until the next call.</summary>
    public ReadOnlySpan<byte> Encode(scoped ReadOnlySpan<byte> revisionKey, ReadOnlySpan<byte> record)
    {
        if (key is null || record.IsEmpty)
            return record;
        int bytes = record.Length + Cipher.OverheadBytes;
        if (_buffer.Length < bytes)
            _buffer = GC.AllocateUninitializedArray<byte>(bytes + (bytes / 8));
        _records ??= DatabaseFormat.CipherOf(key, Bucket.Key)!.BeginBatch();
        _records.Encrypt(record, revisionKey, _buffer.AsSpan(0, bytes));
        return _buffer.AsSpan(0, bytes);
    }

    /// <summary>Stores a pair of a small bucket.</summary>
    public void Put(BoltWriteBucket stored, Bucket bucket, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (key is null || !DatabaseFormat.HidesNames(bucket))
        {
            stored.Put(name, value);
            return;
        }
        byte[] hashed = key.HashName(name), pair = [0, 0, 0, 0, .. name, .. value];
        BinaryPrimitives.WriteInt32LittleEndian(pair, name.Length);
        stored.Put(hashed, DatabaseFormat.CipherOf(key, bucket)!.BeginBatch().Encrypt(pair, hashed));
    }

    public void Delete(BoltWriteBucket stored, Bucket bucket, ReadOnlySpan<byte> name) =>
        stored.Delete(key is null || !DatabaseFormat.HidesNames(bucket) ? name : key.HashName(name));

    /// <summary>Into bucket <c>meta</c> of a file that has no record yet, or has them all from this encoder.</summary>
    public void WriteHeader(BoltWriteBucket meta)
    {
        if (key is not null)
            meta.Put(BucketNames.Encryption, key.Header.Span);
    }
}
