using Etcd.Foundation.Memory;
using Etcd.Foundation.Sharing;
using Etcd.Server.Storage;
using Etcd.Store;

namespace Etcd.Server;

/// <summary>What is left of the resources that keys and leases take. Thread-safe; it never waits for the disk.</summary>
internal sealed class MemberRoom(StoreRooms rooms, DataMemory data, MemoryAccountant memory, DiskReserve reserve, MemberOptions options)
{
    /// <summary>The disk needs room for the log's next segment, and for the one that is prepared after it.</summary>
    private const int ComingSegments = 2;

    /// <summary>A write is in the log and in the database.</summary>
    private const int CopiesOnDisk = 2;

    /// <summary>In a cluster, each holder of raft's entries has room for one or two of the largest requests.</summary>
    private const int RequestsInLog = 10;

    /// <summary>The log takes its room a whole segment at a time, and a member that lacks one stops.</summary>
    private const int LeastPartsOfDisk = 8;

    private volatile DiskSample _disk = new(long.MaxValue, 0);

    /// <summary>Its owner calls it regularly.</summary>
    public void Look()
    {
        _disk = new DiskSample(reserve.FreeBytes ?? long.MaxValue, rooms.Mvcc.Counts.PutBytes);
        memory.LeastLogBytes = rooms.Cluster.Current.Members.Count > 1 ? (long)RequestsInLog * options.MaxRequestBytes : 0;
    }

    public Room Of(Resource resource) => resource switch
    {
        Resource.Database => new Room(rooms.Backend.QuotaBytes - rooms.Backend.NeededBytes, rooms.Backend.QuotaBytes / Room.SpareParts)
        {
            Unseen = rooms.Backend.PendingBytes,
        },
        Resource.Disk => OfDisk(_disk),
        _ => memory.RoomForState(data.Bytes),
    };

    private Room OfDisk(DiskSample disk) => new(disk.FreeBytes, ComingSegments * options.WalSegmentBytes)
    {
        Unseen = CopiesOnDisk * (rooms.Mvcc.Counts.PutBytes - disk.PutBytes),
        LeastParts = LeastPartsOfDisk,
    };

    private sealed record DiskSample(long FreeBytes, long PutBytes);
}
