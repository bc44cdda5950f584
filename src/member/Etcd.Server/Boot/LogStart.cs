using Etcd.Protocol.Raft;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary>Where a restart begins to read the log, from the newest readable .snap file and the log's valid snapshot records.</summary>
internal static class LogStart
{
    /// <summary>Without a .snap file (etcd 3.7 does not need one) the newest snapshot record of the log says where to start.</summary>
    public static SnapshotMetadata Of(Snapshot? snapshot, IReadOnlyList<WalSnapshot> valid)
    {
        if (snapshot is not null)
            return snapshot.Metadata;
        WalSnapshot newest = valid.Count > 0 ? valid[^1] : default;
        return newest.ConfState is null
            ? new SnapshotMetadata(ConfState.Empty, 0, 0)
            : new SnapshotMetadata(newest.ConfState, newest.Index, newest.Term);
    }

    /// <summary>Makes the log continue after a snapshot whose file is saved.</summary>
    /// <param name="before">The log's last hard state.</param>
    public static void MoveTo(SnapshotMetadata position, WriteAheadLog wal, HardState before)
    {
        wal.SaveSnapshot(new WalSnapshot(position.Index, position.Term, position.ConfState));
        // In a later term than its own, this member has not voted.
        HardState state = position.Term > before.Term ? new HardState(position.Term, 0, 0) : before;
        wal.Save(state with { Commit = position.Index }, []);
        wal.Sync();
    }

    /// <summary>The log names a snapshot whose file is lost or damaged.</summary>
    public static bool LacksNewest(Snapshot? snapshot, IReadOnlyList<WalSnapshot> valid) =>
        valid is [.., { ConfState: not null } newest] && newest.Index > (snapshot?.Metadata.Index ?? 0);
}
