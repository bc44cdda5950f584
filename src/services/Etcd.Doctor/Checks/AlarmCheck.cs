using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Checks;

/// <summary>The alarm NOSPACE. <see cref="DataCheck"/> has CORRUPT.</summary>
internal static class AlarmCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        foreach (AlarmMember alarm in facts.Alarms.Where(static alarm => alarm.Alarm == AlarmType.Nospace))
        {
            MemberFacts? member = facts.Members.FirstOrDefault(member => member.Id == alarm.MemberID);
            string title = member?.Title ?? $"{alarm.MemberID:x}";
            SpaceAdvice? advice = member is { Answers: true } ? SpaceAdvice.For(member, facts, commands) : null;
            yield return new Finding(
                "alarms", Severity.Error,
                $"alarm NOSPACE: the database of member {title} has reached its quota, so the cluster refuses writes{advice?.Cause}")
            {
                Member = title,
                Fix = advice?.Fix ?? SpaceAdvice.IfStillFull,
                Command = $"{(advice is null ? "" : advice.Command + " && ")}{commands.Anywhere("alarm", "disarm")}",
                NeedsQuorum = true,
            };
        }
    }
}
