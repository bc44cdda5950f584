using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Rpc;
using Etcd.Server;

namespace Etcd.Api.Health;

/// <summary>Declares the health checks of what every member has: a leader, a disk, memory, a database and a log.</summary>
internal static class MemberChecks
{
    private const string AskDoctor = "run `etcdctl doctor`";

    private static readonly TimeSpan s_hung = TimeSpan.FromSeconds(5);

    public static void Declare(IMember member, Logger log)
    {
        member.Health.Add("quorum", HealthRisk.Service, () => OfQuorum(member));
        member.Health.Add("alarms", HealthRisk.Service, () => OfAlarms(member));
        member.Health.Add("disk", HealthRisk.Service, () => OfDisk(member));
        member.Health.Add("memory", HealthRisk.Service, () => OfMemory(member));
        member.Health.Add("damage", HealthRisk.Service, () => OfDamage(member));
        member.Health.Add("log", HealthRisk.Security, () => OfLog(log.Loss));
    }

    private static IEnumerable<HealthProblem> OfQuorum(IMember member)
    {
        if (!member.IsReady)
            yield return new(Severity.Error, "does not serve all calls") { Cause = ReadinessText.Of(member), Fix = AskDoctor };
        else if (!member.HasLeader)
            yield return new(Severity.Error, "has no leader") { Fix = $"start the members that are down, or {AskDoctor}" };
    }

    private static IEnumerable<HealthProblem> OfAlarms(IMember member) =>
        member.Alarms.Get(AlarmType.None).Select(static alarm => alarm.Alarm).Distinct().Select(static alarm =>
            new HealthProblem(Severity.Error, $"rejects writes because of the alarm {AlarmNames.Of(alarm)}") { Fix = AskDoctor });

    private static IEnumerable<HealthProblem> OfDisk(IMember member)
    {
        if (member.IsDiskFull)
            yield return new(Severity.Error, "has a full disk") { Fix = "free some space on the disk of its data directory" };
        else if (member.Stall > s_hung)
            yield return new(Severity.Error, "has a disk that does not respond") { Fix = "check the disk of its data directory" };
        if (member.Backend.IsNearQuota)
            yield return new(Severity.Warning, "has a database near its quota") { Fix = AskDoctor };
    }

    private static IEnumerable<HealthProblem> OfMemory(IMember member) =>
        member.IsMemoryFull ? [new(Severity.Error, "rejects writes because its memory is full") { Fix = AskDoctor }] : [];

    private static IEnumerable<HealthProblem> OfDamage(IMember member)
    {
        Server.Repairing.DamageStatus damage = member.Damage;
        if (damage.QuarantinedRecords > 0)
        {
            yield return new(
                Severity.Error, "has damaged records, which it does not serve, and its snapshots fail; its log names the keys")
            {
                Cause = $"{damage.QuarantinedRecords} records",
                Fix = member.Advice.ReadRepairs,
            };
        }
        else if (damage.IsDamaged)
        {
            yield return new(
                Severity.Error, "has a damaged database and serves only what it can verify; its log says why it is not repaired")
            {
                Fix = member.Advice.ReadRepairs + (member.Cluster.Current.Members.Count == 1 ? ""
                    : ". Start any member that is down, and do not restart this one: it may not vote again until it is repaired"),
            };
        }
        else if (damage.RecentRepairs > 0)
        {
            yield return new(
                Severity.Warning, "has repaired its database; check its disk and memory, then delete member/damaged.db if it has one")
            {
                Fix = member.Advice.AfterRepair(member),
            };
        }
        if (member.Advice.DescribeOldData(member, damage) is { } oldData)
            yield return oldData;
    }

    private static IEnumerable<HealthProblem> OfLog(LogLoss loss) => loss.Failure is not { } failure ? [] :
    [
        new(Severity.Warning, "cannot write its log; check the disk that it logs to")
        {
            Cause = failure,
            Fix = "free some space on the disk of --log-outputs, or of the file to which standard error is redirected",
        },
    ];
}
