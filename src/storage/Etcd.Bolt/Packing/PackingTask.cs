namespace Etcd.Bolt.Packing;

/// <summary>Neighbouring leaves below one branch, some of which should be written elsewhere.</summary>
/// <param name="Key">First key of the first leaf; empty for the first leaf of the bucket.</param>
/// <param name="Leaves">How many.</param>
/// <param name="FillsUp">All of them are written anew as fewer, fuller pages. Otherwise only those beyond the limit move.</param>
internal readonly record struct PackingTask(byte[] Bucket, byte[] Key, int Leaves, bool FillsUp);
