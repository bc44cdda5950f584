using Etcd.Protocol.Raft;
using Etcd.Server.Applying;
using Etcd.Store;
using Etcd.Store.Backend;
using Etcd.Store.V2;

namespace Etcd.Server.Snapshots;

/// <summary>A member's state between two entries, where the database, the members and the v2 store agree. Later writes do not touch
/// it.</summary>
internal sealed record AppliedState(SnapshotMetadata Metadata, long Revision, V2Capture Document, BackendSnapshot Database) : IDisposable
{
    /// <summary>Apply thread. False while the member replays entries that its database has already: index, members and revision do not
    /// belong together then.</summary>
    public static bool IsSettled(StoreRooms rooms, AppliedPosition applied) =>
        applied.Index > 0 && applied.Index >= rooms.Backend.ConsistentIndex;

    /// <summary>Apply thread, and only if <see cref="IsSettled"/>.</summary>
    /// <exception cref="IOException">The database cannot be committed.</exception>
    public static AppliedState Capture(StoreRooms rooms, AppliedPosition applied)
    {
        BackendSnapshot database = rooms.Backend.OpenSnapshot();
        var metadata = new SnapshotMetadata(rooms.Cluster.Current.ConfState, applied.Index, applied.Term);
        return new AppliedState(metadata, rooms.Mvcc.AppliedRevision, rooms.V2.Capture(), database);
    }

    public void Dispose() => Database.Dispose();
}
