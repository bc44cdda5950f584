using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Checks;

/// <summary>Databases that come near their quota, or are mostly free space.</summary>
internal static class SpaceCheck
{
    public const string IfStillFull =
        "if this command frees too little, delete keys and compact again, or raise --quota-backend-bytes on every member";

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
            // Our quota counts the space in use, Go's counts the file.
            long counted = member.IsOurs ? member.DatabaseInUseBytes : member.DatabaseBytes;
            if (!hasAlarm && member.QuotaBytes > 0 && counted > NearQuota * member.QuotaBytes)
            {
                yield return new Finding(
                    "quota", Severity.Warning,
                    $"the database of member {member.Title} fills {Math.Floor(100.0 * counted / member.QuotaBytes):0} % of its quota ({ByteText.Of(counted)} of {ByteText.Of(member.QuotaBytes)}); when it is full, writes are refused")
                {
                    Member = member.Title,
                    Fix = IfStillFull,
                    Command = Free(member, facts, commands),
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

    /// <summary>The commands that make a database smaller: forget old values if there are any, then give the space back.</summary>
    public static string Free(MemberFacts member, ClusterFacts facts, Commands commands)
    {
        string defragment = string.Join(
            " && ", facts.Answering.Where(static one => !one.IsLearner).Select(one => commands.At(one, Commands.Patience, "defrag")));
        return member.Revision > Math.Max(member.CompactedRevision, 1)
            ? $"{commands.Compact(member.Revision)} && {defragment}"
            : defragment;
    }
}
