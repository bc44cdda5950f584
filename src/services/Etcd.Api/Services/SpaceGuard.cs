using Etcd.Foundation.Memory;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Api.Services;

/// <summary>Turns writes away early when the database is full: by alarm, by quota, or because disk or memory have no room
/// (docs/formats/peer.md#quota).</summary>
public sealed class SpaceGuard(IMember member)
{
    /// <summary>False if every write is rejected, whoever makes it.</summary>
    public bool HasRoom => !member.IsDiskFull && !member.IsMemoryFull && !member.Alarms.HasNoSpace && member.Quota.HasRoomFor(1);

    /// <param name="costBytes">From <see cref="Store.Apply.RequestCost"/>; 0 for a request that always may.</param>
    public EtcdError? Check(long costBytes)
    {
        if (costBytes == 0)
            return null;
        if (member.IsDiskFull)
            return EtcdError.DiskFull;
        if (CheckMemory() is { } full)
            return full;
        if (member.Alarms.HasNoSpace)
            return EtcdError.NoSpace;
        if (member.Quota.HasRoomFor(costBytes))
            return null;
        member.RaiseNoSpace();
        return EtcdError.NoSpace;
    }

    /// <summary>For a request that adds to the state.</summary>
    public EtcdError? CheckMemory()
    {
        if (!member.IsMemoryFull)
            return null;
        member.Memory.CountRejection(MemoryUse.State);
        return EtcdError.MemoryFull;
    }
}
