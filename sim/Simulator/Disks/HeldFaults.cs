using Etcd.TestKit.Disks;

namespace Etcd.Simulation.Disks;

/// <summary>Takes the planned faults and the size limit off a disk, and gives them back.</summary>
internal sealed class HeldFaults : IDisposable
{
    private readonly CrashDisk _disk;
    private readonly Func<DiskOperation, DiskFault>? _fault;
    private readonly long _capacityBytes;

    public HeldFaults(CrashDisk disk)
    {
        (_disk, _fault, _capacityBytes) = (disk, disk.Fault, disk.CapacityBytes);
        (disk.Fault, disk.CapacityBytes) = (null, long.MaxValue);
    }

    public void Dispose() => (_disk.Fault, _disk.CapacityBytes) = (_fault, _capacityBytes);
}
