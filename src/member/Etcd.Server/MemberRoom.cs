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

    private volatile DiskSample _disk = new(long.MaxValue, 0);

    public void LookAtDisk() => _disk = new DiskSample(reserve.FreeBytes ?? long.MaxValue, rooms.Mvcc.Counts.PutBytes);

    public Room Of(Resource resource) => resource switch
    {
        Resource.Database => new Room(
            rooms.Backend.QuotaBytes - rooms.Backend.NeededBytes, rooms.Backend.PendingBytes + (rooms.Backend.QuotaBytes / Room.SpareParts)),
        Resource.Disk => OfDisk(_disk),
        _ => memory.RoomForState(data.Bytes),
    };

    private Room OfDisk(DiskSample disk) => new(
        disk.FreeBytes,
        (ComingSegments * options.WalSegmentBytes) + (CopiesOnDisk * (rooms.Mvcc.Counts.PutBytes - disk.PutBytes)));

    private sealed record DiskSample(long FreeBytes, long PutBytes);
}
