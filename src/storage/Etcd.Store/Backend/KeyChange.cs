using Etcd.Bolt;
using Etcd.Encryption;

namespace Etcd.Store.Backend;

/// <summary>Gives the copy of a database another data key than the original has, or none.</summary>
internal sealed class KeyChange(DatabaseFormat from, DataKey? to) : IRewriteConverter
{
    private static readonly Bucket[] s_written = [.. Enum.GetValues<Bucket>().Where(DatabaseFormat.HidesNames), Bucket.Meta];

    private readonly RecordEncoder _encoder = new(to);
    private byte[]? _buffer;

    public ReadOnlySpan<byte> ConvertValue(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        _encoder.Encode(key, from.ReadRecord(key, value, ref _buffer));

    public bool Writes(ReadOnlySpan<byte> bucket) => BucketNames.Find(bucket) is { } known && s_written.Contains(known);

    public void WriteBuckets(BoltReadTransaction source, BoltWriteTransaction copy)
    {
        foreach (Bucket bucket in s_written)
        {
            BoltWriteBucket written = copy.CreateBucket(BucketNames.Of(bucket));
            foreach ((byte[] name, byte[] value) in from.List(source.Bucket(BucketNames.Of(bucket)), bucket))
            {
                if (bucket != Bucket.Meta || !BucketNames.Encryption.SequenceEqual(name))
                    _encoder.Put(written, bucket, name, value);
            }
        }
        _encoder.WriteHeader(copy.Bucket(BucketNames.Of(Bucket.Meta)));
    }
}
