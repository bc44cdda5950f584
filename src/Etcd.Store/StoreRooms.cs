using Etcd.Store.Alarms;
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

    /// <summary>Reads the state from a database. The caller then loads the members, from the source that it trusts.</summary>
    /// <param name="v2">Has its document already.</param>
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
}
