using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Auditing;
using Etcd.Server.Repairing;
using Etcd.Store;
using Etcd.Store.Membership;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Boot;

/// <summary>What a member knows after reading its disk: its ids, its log and its state.</summary>
internal sealed record BootedMember
{
    public required ulong MemberId { get; init; }

    public required ulong ClusterId { get; init; }

    public required WriteAheadLog Log { get; init; }

    public required SnapshotDirectory Snapshots { get; init; }

    /// <summary>The log in memory, as raft reads it.</summary>
    public required MemoryStorage Storage { get; init; }

    public required StoreRooms Rooms { get; init; }

    public required DamageReports Damage { get; init; }

    /// <summary>This start has repaired the database, and no damaged file is left to show that.</summary>
    public bool WasRepairedWithoutCopy { get; init; }

    /// <summary>Of the log that a repair at this start has skipped; null without one.</summary>
    public OwnChanges? BeforeRepair { get; init; }

    /// <summary>It lacks its .snap file, and no other member could help at its start.</summary>
    public bool OwesRepair { get; init; }

    /// <summary>Where the replay starts: index and term of the snapshot, 0 and 0 without one.</summary>
    public required SnapshotMetadata Start { get; init; }

    /// <summary>At its start it had neither an entry nor a term from any other member: it is new, restored, or has lost its disk.</summary>
    public required bool HadNoLeader { get; init; }

    /// <summary>First configuration; empty on a restart.</summary>
    public IReadOnlyList<Peer> Bootstrap { get; init; } = [];

    /// <summary>Members of the cluster that this one joins, which the log has yet to confirm; empty otherwise.</summary>
    public IReadOnlyList<StoredMember> Remotes { get; init; } = [];

    /// <summary>For a member that will not run.</summary>
    public void Close()
    {
        Log.Dispose();
        Rooms.Mvcc.Dispose();
        Rooms.Backend.Dispose();
    }
}
