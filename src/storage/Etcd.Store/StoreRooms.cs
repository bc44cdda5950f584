using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Store.Alarms;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;

namespace Etcd.Store;

/// <summary>The parts of the replicated state, in a member and in a replay of its archive.</summary>
public sealed record StoreRooms(
    BatchingBackend Backend,
    MvccStore Mvcc,
    Lessor Leases,
    AuthStore Auth,
    Cluster Cluster,
    V2Store V2,
    AlarmStore Alarms)
{
    /// <summary>Their memory, without the history of the v2 store.</summary>
    public long Bytes => Backend.ChecksumBytes + Mvcc.IndexBytes + Leases.Bytes + Auth.Bytes + V2.TreeBytes;

    /// <summary>At the first start on the files of Go's etcd, the last index of its log; otherwise 0.</summary>
    public ulong LastIndexOfGo { get; set; }

    /// <summary>What the next entry takes back first; null for nothing.</summary>
    internal RepeatedEntries? Repeated { get; set; }

    /// <summary>Reads the state from a database. The members follow with <see cref="LoadSnapshot"/>.</summary>
    /// <exception cref="Foundation.CorruptException">A record is damaged.</exception>
    public static StoreRooms Open(
        BatchingBackend backend, V2Store v2, LessorOptions leaseOptions, MvccOptions keyOptions, IAuthTokens tokens, int bcryptCost,
        int maxLearners)
    {
        var leases = new Lessor(backend, leaseOptions);
        return new StoreRooms(
            backend, MvccStore.Open(backend, leases, keyOptions), leases, new AuthStore(backend, tokens, bcryptCost),
            new Cluster(backend, v2, maxLearners), v2, new AlarmStore(backend));
    }

    /// <summary>Loads the v2 store from the snapshot that the log continues, and the members from the copy that is right.</summary>
    /// <param name="index">Of the snapshot; 0 if the log begins at its first entry.</param>
    /// <exception cref="Foundation.CorruptException">A record is damaged.</exception>
    public void LoadSnapshot(ulong index, ReadOnlyMemory<byte> v2Document)
    {
        if (!v2Document.IsEmpty)
            V2.Recover(v2Document);
        if (v2Document.IsEmpty && index > 0)
            Cluster.LoadWithoutDocument();
        else
            Cluster.Load(Cluster.ChooseSource(Backend));
    }

    /// <summary>Applies an entry so that its writes commit together with its index. Waits for the disk if too much is pending.</summary>
    /// <param name="inDatabase">The database had it already, so only the v2 store and the members in it may have changed.</param>
    public AppliedEntry Apply(StateMachine machine, in Entry entry, TimeSpan now, long unixNanoseconds, out bool inDatabase)
    {
        inDatabase = entry.Index <= Backend.ConsistentIndex;
        if (!inDatabase)
        {
            Backend.BeginApply(entry.Index, entry.Term);
            Repeated?.TakeBack(this, entry.Index);
            Repeated = null;
        }
        FailPoint.Reach(entry.Type == EntryType.Normal ? "beforeApplyOneEntryNormal" : "beforeApplyOneConfChange");
        FailPoint.FailDisk("applyEntryError");
        AppliedEntry done = machine.Apply(
            entry, new ApplyContext(inDatabase, now, unixNanoseconds) { IsFromGo = entry.Index <= LastIndexOfGo });
        if (inDatabase)
            return done;
        if (done.IsConfChange)
            Backend.SetConfState(Cluster.Current.ConfState);
        if (done.Effects.HasFlag(ApplyEffects.ClusterVersionChanged) && Cluster.Current.Version is { } version)
            StorageVersion.Follow(Backend, version, Cluster.Current.Downgrade);
        Backend.EndApply();
        return done;
    }
}
