using Etcd.Bolt;
using Etcd.Protocol.Raft;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;

namespace Etcd.Store.AtRest;

/// <summary>The first state of a cluster that begins with the keys of another one (docs/formats/disk.md#restoring-a-snapshot).</summary>
/// <remarks>Keys, leases, users, roles and alarms stay. Members and the place in the log are the new cluster's, whose log begins with
/// one entry per member.</remarks>
/// <param name="members">By ascending id.</param>
public sealed class NewCluster(IReadOnlyList<StoredMember> members)
{
    /// <summary>The term of those entries.</summary>
    public const ulong Term = 1;

    /// <summary>Ids that count as removed from the start, so that their certificates stay void.</summary>
    public IReadOnlyCollection<ulong> Removed { get; init; } = [];

    /// <summary>Index of the last of those entries.</summary>
    public ulong LastIndex => (ulong)members.Count;

    public ConfState ConfState { get; } = new() { Voters = [.. members.Select(static member => member.Id)] };

    /// <summary>The members as the v2 store has them: etcd up to 3.5 believes only this.</summary>
    /// <param name="store">Of the other cluster. Its keys and users stay, and its members are replaced.</param>
    /// <param name="version">The cluster version to begin with; null lets the members decide.</param>
    public byte[] MakeV2Document(V2Store store, ClusterVersion? version)
    {
        if (store.MemberCount > 0)
        {
            foreach (V2NodeView node in store.Peek(V2Path.ClusterRoot)!.Nodes)
                store.Delete(node.Key, directory: true, recursive: true, now: 0);
        }
        if (version is { } kept)
            MembershipV2.SetVersion(store, kept);
        foreach (StoredMember member in members)
            MembershipV2.Add(store, member);
        foreach (ulong id in Removed)
            MembershipV2.AddRemoved(store, id);
        return store.Save();
    }

    /// <summary>Changes a copied database in one transaction.</summary>
    /// <param name="database">Of the other cluster.</param>
    /// <param name="nextRevision">The store continues after this revision, and all before it counts as compacted, so that clients that have
    /// seen newer ones than the copy are not confused; null leaves revisions alone.</param>
    public void TakeOver(BoltDatabase database, long? nextRevision)
    {
        using BoltWriteTransaction transaction = database.BeginWrite();
        foreach (Bucket bucket in Enum.GetValues<Bucket>())
            transaction.CreateBucketIfMissing(BucketNames.Of(bucket));
        Clear(transaction, Bucket.Members);
        Clear(transaction, Bucket.MembersRemoved);
        BoltWriteBucket stored = transaction.Bucket(BucketNames.Of(Bucket.Members));
        foreach (StoredMember member in members)
            stored.Put(MembershipBuckets.Key(member.Id), MemberJson.Encode(member));
        foreach (ulong id in Removed)
            transaction.Bucket(BucketNames.Of(Bucket.MembersRemoved)).Put(MembershipBuckets.Key(id), MembershipBuckets.RemovedValue);
        if (nextRevision is { } revision)
        {
            Span<byte> key = stackalloc byte[RevisionKey.TombstoneBytes];
            transaction.Bucket(BucketNames.Of(Bucket.Key)).Put(RevisionKey.Write(key, new Revision(revision, 0)), default);
            transaction.Bucket(BucketNames.Of(Bucket.Meta)).Put(MetaRecords.ScheduledCompaction, MetaRecords.Encode(revision));
        }
        CommitWriter.WritePosition(transaction, new LogPosition(LastIndex, Term), ConfState);
        transaction.Commit();
    }

    /// <summary>Alarms name members of the other cluster, and would keep the new one from writing.</summary>
    public static void ClearAlarms(BoltDatabase database)
    {
        using BoltWriteTransaction transaction = database.BeginWrite();
        Clear(transaction, Bucket.Alarm);
        transaction.Commit();
    }

    /// <summary>Revision of the last record; 0 if there is none.</summary>
    public static long LastRevision(BoltDatabase database)
    {
        using BoltReadTransaction transaction = database.BeginRead();
        return DatabaseSummary.LastRevision(transaction);
    }

    private static void Clear(BoltWriteTransaction transaction, Bucket bucket)
    {
        transaction.DeleteBucket(BucketNames.Of(bucket));
        transaction.CreateBucket(BucketNames.Of(bucket));
    }
}
