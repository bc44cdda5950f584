namespace Etcd.Bolt;

/// <summary>Changes records while a <see cref="BoltRewrite"/> copies them, so that the copy never holds their old bytes.</summary>
public interface IRewriteConverter
{
    /// <summary>The new value of a record of the large bucket, valid until the next call.</summary>
    ReadOnlySpan<byte> ConvertValue(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Whether <see cref="WriteBuckets"/> writes this top-level bucket.</summary>
    bool Writes(ReadOnlySpan<byte> bucket);

    /// <summary>Called once, at the end.</summary>
    void WriteBuckets(BoltReadTransaction source, BoltWriteTransaction copy);
}
