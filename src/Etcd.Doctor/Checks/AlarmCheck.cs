using System.Globalization;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Checks;

/// <summary>Alarms that members have raised. They stay until somebody disarms them.</summary>
internal static class AlarmCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures cures)
    {
        foreach (AlarmMember alarm in facts.Alarms.Where(static alarm => alarm.Alarm != AlarmType.None))
        {
            string id = alarm.MemberID.ToString("x", CultureInfo.InvariantCulture);
            MemberFacts? member = facts.Members.FirstOrDefault(member => member.Id == alarm.MemberID);
            string title = member?.Title ?? id;
            yield return alarm.Alarm == AlarmType.Nospace
                ? new Finding("alarms", Severity.Error, $"alarm NOSPACE: the database of member {title} has reached its quota, so the cluster refuses writes")
                {
                    Member = title,
                    Cure = $"{(member is { Answers: true } ? SpaceCheck.Free(member, facts, cures) + " && " : "")}{cures.Anywhere("alarm", "disarm")}",
                }
                : Corrupt(alarm, id, member, facts, cures) with { Member = title };
        }
    }

    private static Finding Corrupt(AlarmMember alarm, string id, MemberFacts? member, ClusterFacts facts, Cures cures)
    {
        if (alarm.MemberID == 0)
            return Found("the data of the members differs, and it is not known whose is right; compare their hashes", cures.Anywhere("endpoint", "hashkv", "--cluster"));
        // Disarming ends all alarms, so it waits until no other damaged member is left.
        bool isLast = !facts.Alarms.Any(other => other.Alarm == alarm.Alarm && other.MemberID != alarm.MemberID && (other.MemberID == 0 || facts.Members.Any(one => one.Id == other.MemberID)));
        if (member is null)
            return Found($"member {id} has been removed, but its alarm still blocks writes", cures.Anywhere("alarm", isLast ? "disarm" : "list"));
        Cures others = cures.Without(member);
        return Found(
            $"the data of member {member.Title} differs from the others'; remove it, then add it again with an empty data directory",
            others.Anywhere("member", "remove", id) + (isLast ? $" && {others.Anywhere("alarm", "disarm")}" : ""));

        static Finding Found(string what, string cure) => new("alarms", Severity.Error, $"alarm CORRUPT: {what}") { Cure = cure };
    }
}
