using Etcd.Protocol.Rpc;
using Etcd.Server;

namespace Etcd.Api.Http;

/// <summary>What <c>/readyz?verbose</c> says about space. Reads are served all the same, so none of it makes a member unready.</summary>
internal static class SpaceWarnings
{
    public static IEnumerable<string> Of(IMember member)
    {
        if (member.IsDiskFull)
            yield return "no space left on device: writes are refused until the disk of the database has room";
        if (member.IsMemoryFull)
            yield return "keys, revisions, leases, users and roles fill the memory: writes are refused; delete some and compact, or give the member more memory";
        foreach (AlarmMember alarm in member.Alarms.Get(AlarmType.Nospace))
            yield return $"alarm NOSPACE of member {alarm.MemberID:x}: writes are refused until there is room; delete keys that are not needed, and compact";
        if (member.Backend.IsNearQuota)
            yield return $"the database uses {member.Backend.NeededBytes} of {member.Backend.QuotaBytes} bytes of its quota: compact, delete keys that are not needed, or raise --quota-backend-bytes";
    }
}
