using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Checks;

/// <summary>Databases that come near their quota, or are mostly free space.</summary>
internal static class SpaceCheck
{
    // As the alerts EtcdDatabaseNearQuota and EtcdDatabaseFragmented of packaging/monitoring.
    private const double NearQuota = 0.8, Fragmented = 0.5;
    private const long FragmentedFrom = 100L << 20;

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        foreach (MemberFacts member in facts.Answering.Where(static member => member.DatabaseBytes > 0))
        {
            bool isFragmented = member.DatabaseInUseBytes < Fragmented * member.DatabaseBytes;
            // The alarm says the same, and more.
            bool hasAlarm = facts.Alarms.Any(alarm => alarm.Alarm == AlarmType.Nospace && alarm.MemberID == member.Id);
            if (!hasAlarm && IsNearQuota(member))
            {
                long counted = CountedBytes(member);
                var advice = SpaceAdvice.For(member, facts, commands);
                yield return new Finding(
                    "quota", Severity.Warning,
                    $"the database of member {member.Title} fills {Math.Floor(100.0 * counted / member.QuotaBytes):0} % of its quota "
                        + $"({ByteText.Of(counted)} of {ByteText.Of(member.QuotaBytes)}); when it is full, writes are refused{advice.Cause}")
                {
                    Member = member.Title,
                    Fix = advice.Fix,
                    Command = advice.Command,
                    NeedsQuorum = true,
                };
            }
            else if (!hasAlarm && !member.IsLearner && isFragmented && member.DatabaseBytes > FragmentedFrom)
            {
                yield return new Finding(
                    "fragmentation", Severity.Warning, $"{ByteText.Of(member.DatabaseBytes - member.DatabaseInUseBytes)} of the {ByteText.Of(member.DatabaseBytes)} of member {member.Title}'s database are free space")
                {
                    Member = member.Title,
                    Command = commands.At(member, Commands.Patience, "defrag"),
                };
            }
        }
    }

    /// <summary>Whether some database is full or nearly so, which makes it worth asking what fills it.</summary>
    public static bool IsAnyFilling(ClusterFacts facts) =>
        facts.Alarms.Any(static alarm => alarm.Alarm == AlarmType.Nospace) || facts.Answering.Any(IsNearQuota);

    private static bool IsNearQuota(MemberFacts member) => member.QuotaBytes > 0 && CountedBytes(member) > NearQuota * member.QuotaBytes;

    /// <summary>Our quota counts the space in use, and Go's counts the file.</summary>
    private static long CountedBytes(MemberFacts member) => member.IsOurs ? member.DatabaseInUseBytes : member.DatabaseBytes;
}
