namespace Etcd.Store.Comparing;

/// <summary>How one bucket differs between two databases. It names no key, value or user.</summary>
/// <param name="Records">Those that only one database has, or that have two contents.</param>
/// <param name="FirstRevision">Of the first such record in the bucket <c>key</c>; 0 for the other buckets.</param>
public sealed record Difference(string Bucket, long Records, long FirstRevision = 0)
{
    public override string ToString() =>
        $"{Records} record{(Records == 1 ? "" : "s")} in the bucket {Bucket}"
        + (FirstRevision > 0 ? $", from revision {FirstRevision} on" : "");
}
