namespace Etcd.Archive.Stores.Buckets;

/// <summary>What a store in a bucket is opened with.</summary>
/// <param name="Bucket">On Azure, the container.</param>
/// <param name="Prefix">Empty, or with a slash at its end.</param>
/// <param name="TimeLimit">For one request with all its attempts.</param>
/// <param name="Clock">It says when credentials are renewed and the probe is repeated.</param>
internal sealed record BucketPlace(string Url, string Bucket, string Prefix, TimeSpan TimeLimit, TimeProvider Clock)
{
    /// <summary>Null if a request fails at its time limit.</summary>
    public Patience? Patience { get; init; }
}
