namespace Etcd.Bolt;

/// <summary>Where a value lies in the file: finds it again without a look-up, in the transaction that it came from and in no other.</summary>
/// <param name="Offset">In the file, bytes.</param>
/// <param name="Bytes">Length of the value.</param>
public readonly record struct BoltPlace(long Offset, int Bytes);
