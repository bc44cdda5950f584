using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Checks;

/// <summary>Members whose data differs, and the alarm CORRUPT.</summary>
/// <remarks>A majority is not always right: two members that began empty outvote the one that was restored. So no advice removes a member
/// that has more than the others, and none removes a member before its data is saved.</remarks>
internal static class DataCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        AlarmMember[] alarms = [.. facts.Alarms.Where(static alarm => alarm.Alarm == AlarmType.Corrupt)];
        if (alarms.Length == 0 && Differ(facts))
            return [Undecided(facts, commands)];
        return alarms.Select(alarm => OfAlarm(alarm, alarms, facts, commands))
            .Select(static finding => finding with { Check = "alarms", Message = $"alarm CORRUPT: {finding.Message}" });
    }

    public static IEnumerable<string> NotChecked(ClusterFacts facts) => facts.LacksComparableHashes
        ? ["whether all members have the same data: a hash was rejected or took longer than --command-timeout, or their compactions differ"
            + "; call doctor as root or with the role etcd:monitor, and after a compaction, try again after the next write"]
        : facts.LacksLeaseLists ? ["whether all members have the same leases: a list was rejected or took longer than --command-timeout"]
        : [];

    private static Finding OfAlarm(AlarmMember alarm, AlarmMember[] all, ClusterFacts facts, Commands commands)
    {
        string id = $"{alarm.MemberID:x}";
        MemberFacts? member = facts.Members.FirstOrDefault(one => one.Id == alarm.MemberID);
        // Disarming ends all alarms, so it waits until no other damaged member is left.
        bool isLast = all.All(other => other.MemberID == alarm.MemberID || (other.MemberID != 0 && facts.Members.All(one => one.Id != other.MemberID)));
        if (alarm.MemberID == 0 && !Differ(facts))
        {
            return facts.Members.All(static one => one.Hash is not null) && isLast
                ? Found("the members have the same data again, but the alarm still blocks writes", commands.Anywhere("alarm", "disarm"))
                : Found($"the data of the members may differ{Contents(facts)}; compare their hashes", commands.Anywhere("endpoint", "hashkv", "--cluster"));
        }
        if (alarm.MemberID == 0 || (member is not null && HasMore(member, facts)))
            return Undecided(facts, commands);
        if (member is null)
        {
            string command = commands.Anywhere("alarm", isLast ? "disarm" : "list");
            return Found($"member {id} has been removed, but its alarm still blocks writes", command) with { Member = id };
        }
        Commands others = commands.Without(member);
        string save = member.Answers ? $"{Save(member, commands)} && " : "", disarm = isLast ? $" && {others.Anywhere("alarm", "disarm")}" : "";
        string what = $"the data of member {member.Title} differs from the others'{Contents(facts)}; "
            + "save it, remove the member, then add it again with an empty data directory" + V2Check.SnapshotWarning(facts);
        return Found(what, save + others.Anywhere("member", "remove", id) + disarm) with
        {
            Member = member.Title,
            Fix = facts.Answering.Any(static one => one.RenewsCertificates)
                ? $"run this with the etcdctl.env of another member, because the removal revokes root's certificate on {member.Title}. "
                    + "At its next start, the removed member says how it returns"
                : WayOutOfMove(facts),
        };
    }

    private static Finding Undecided(ClusterFacts facts, Commands commands)
    {
        int Agreeing(MemberFacts member) => facts.Answering.Count(
            other => other.Hash is not null && other.Hash == member.Hash && other.MissingLeases.SequenceEqual(member.MissingLeases));
        MemberFacts fullest = facts.Answering.MaxBy(member => (member.Revision, member.KeyCount, Agreeing(member)))!;
        string what = $"the members have different data{Contents(facts)}. Delete nothing. "
            + $"If that of {fullest.Title} is the right one, save it, stop all members, and restore each from that one file"
            + V2Check.SnapshotWarning(facts);
        return Found(what, Save(fullest, commands)) with { NeedsQuorum = false, Fix = WayOutOfMove(facts) };
    }

    /// <summary>During a move, the members differ by the program that they run.</summary>
    private static string WayOutOfMove(ClusterFacts facts)
    {
        ILookup<bool, string> byProgram = facts.Answering.Where(static one => one.Revision > 0)
            .ToLookup(static one => one.IsOurs, static one => one.Title);
        return byProgram.Count < 2 ? ""
            : $"this server runs on {string.Join(", ", byProgram[true])}, and Go's etcd on {string.Join(", ", byProgram[false])}. "
            + "`etcdctl doctor --before-move` names the requests that they apply differently. To avoid downtime, save a snapshot of "
            + "every member, move the leadership to one with the right data, remove those that differ, and add them again empty, "
            + "with the same program as the leader (docs/start/migrating.md#if-the-members-differ)";
    }

    public static bool Differ(ClusterFacts facts) =>
        facts.Answering.Any(static one => one.Metrics.Sum("etcd_server_differs_from_peers") > 0)
        || facts.RevisionsDiffer || facts.Answering.Any(static one => one.MissingLeases.Count > 0)
        || facts.Answering.Select(static one => one.Hash).OfType<HashFacts>().Distinct().CountBy(static hash => hash.CompactRevision)
            .Any(static alike => alike.Value > 1);

    private static bool HasMore(MemberFacts member, ClusterFacts facts)
    {
        MemberFacts[] others = [.. facts.Answering.Where(other => other.Id != member.Id)];
        return member.Revision > 0 && (others.All(other => other.Revision < member.Revision) || others.All(other => other.KeyCount < member.KeyCount));
    }

    private static string Contents(ClusterFacts facts)
    {
        MemberFacts[] known = [.. facts.Answering.Where(static one => one.Revision > 0)];
        // Hashes are taken at the lowest revision, so equal ones say nothing about the later writes.
        bool showsHash = known.DistinctBy(static one => one.Hash).Count() > 1;
        bool showsAuth = known.DistinctBy(static one => one.AuthRevision).Count() > 1;
        IEnumerable<string> lines = known.Select(one =>
            $"{one.Title}: revision {one.Revision}, {one.KeyCount} keys"
            + (showsHash && one.Hash is { } hash ? $", {(hash.IsGroup ? "variant" : "hash")} {hash.Value}" : "")
            + (showsAuth ? $", auth revision {one.AuthRevision}" : "")
            + (one.MissingLeases is [var lease, ..] ? $", lacks lease {lease:x16}" : "")
            + (one.MissingLeases.Count > 1 ? $" and {one.MissingLeases.Count - 1} more" : ""));
        return known.Length == 0 ? "" : $" ({string.Join("; ", lines)})";
    }

    private static string Save(MemberFacts member, Commands commands) =>
        commands.At(member, "snapshot", "save", $"member-{member.Id:x}.db", "--allow-stale");

    private static Finding Found(string what, string command) =>
        new("data", Severity.Error, what) { Command = command, NeedsQuorum = true };
}
