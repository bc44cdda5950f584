namespace Etcd.Archive.Stores.Buckets;

/// <summary>One response of a listing.</summary>
/// <param name="NextMarker">Null or empty on the last page.</param>
internal sealed record Page<T>(T[] Items, string? NextMarker);
