using System.Text;
using Etcd.Bolt;
using Etcd.Store.Backend;
using Etcd.Store.Membership;

namespace Etcd.Store.AtRest;

/// <summary>The versions that a database file speaks of (docs/formats/disk.md#bucket-meta).</summary>
/// <param name="Storage">Whose layout it has, if it says so: etcd does from 3.6 on.</param>
/// <param name="HasTerm">It knows the term of its last entry, as those of etcd 3.5 and later do.</param>
/// <param name="Cluster">The version that the members had agreed on; null if it is not known. An older etcd refuses to start on it.</param>
public sealed record StoredVersions(ClusterVersion? Storage, bool HasTerm, ClusterVersion? Cluster)
{
    /// <summary>The layout, also where the file does not say it; null for one of etcd 3.4, or of 3.5 before its first snapshot.</summary>
    public ClusterVersion? Layout => Storage ?? (HasTerm ? ClusterVersion.V35 : null);

    public static StoredVersions Read(BoltReadTransaction transaction)
    {
        BoltBucket meta = transaction.Bucket(BucketNames.Of(Bucket.Meta));
        bool hasTerm = meta.TryGet(BucketNames.Term, out ReadOnlySpan<byte> term) && term.ContainsAnyExcept((byte)0);
        ClusterVersion? cluster = transaction.TryGetBucket(BucketNames.Of(Bucket.Cluster), out BoltBucket bucket)
            ? Parse(bucket, MembershipBuckets.VersionKey)
            : null;
        return new StoredVersions(Parse(meta, BucketNames.StorageVersion), hasTerm, cluster);
    }

    /// <summary>Makes the file say that it has the layout of a version; below 3.6 there is no such record.</summary>
    public static void SetStorage(BoltDatabase database, ClusterVersion version)
    {
        using BoltWriteTransaction transaction = database.BeginWrite();
        BoltWriteBucket meta = transaction.Bucket(BucketNames.Of(Bucket.Meta));
        if (version < ClusterVersion.V36)
            meta.Delete(BucketNames.StorageVersion);
        else
            meta.Put(BucketNames.StorageVersion, Encoding.ASCII.GetBytes(version.ToString()));
        transaction.Commit();
    }

    private static ClusterVersion? Parse(BoltBucket bucket, ReadOnlySpan<byte> key) =>
        bucket.TryGet(key, out ReadOnlySpan<byte> text) && ClusterVersion.TryParse(Encoding.UTF8.GetString(text), out ClusterVersion version) ? version : null;
}
