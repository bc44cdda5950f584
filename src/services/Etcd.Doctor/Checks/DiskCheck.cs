using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Whether the disks answer quickly and have room.</summary>
internal static class DiskCheck
{
    private const string Name = "disk", LogSyncs = "etcd_disk_wal_fsync_duration_seconds", SyncCount = LogSyncs + "_count";
    // As the alert EtcdSlowDisk of packaging/monitoring; above a second the cluster loses its leader.
    private const double SlowSeconds = 0.1, TooSlowSeconds = 1;
    // Longer than a client waits.
    private const double HungSeconds = 7;
    // The slowest of fewer syncs says nothing about the disk.
    private const int FewestSyncs = 100;
    private const int MinSyncsForMedian = 5;

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        _ = commands;
        return Judge(facts.Answering);
    }

    /// <summary>Whether this check reports the same slow part as that health check of the member.</summary>
    public static bool Repeats(MemberFacts member, string check) => Judge([member]).Any(finding => check == $"{finding.Check}-delay");

    /// <summary>Whether a member has had slow syncs. Its counters do not say when, so it has to be watched for a while.</summary>
    public static bool IsSuspect(MemberFacts member) => HasSlowPast(member) || member.SlowestSyncs > SlowSeconds;

    public static IEnumerable<string> NotChecked(ClusterFacts facts) => facts.Answering
        .Where(static member => HasSlowPast(member) && member.SlowestSyncs is not > SlowSeconds && !Reports(member, "disk-delay"))
        .Select(static member => $"whether the slow syncs of member {member.Title} recur: it had some earlier, and none just now");

    private static bool HasSlowPast(MemberFacts member) =>
        member.Metrics.Sum(SyncCount) >= FewestSyncs && member.Metrics.Quantile(LogSyncs, 0.99) > SlowSeconds;

    /// <summary>Whether the slow syncs between two looks say something about the disk. A slow disk completes only a few.</summary>
    private static bool IsNoOutlier(MemberFacts member)
    {
        double syncs = member.Metrics.Sum(SyncCount) - (member.Earlier?.Sum(SyncCount) ?? 0);
        return syncs >= FewestSyncs || HasSlowPast(member)
            || (syncs >= MinSyncsForMedian && member.Metrics.Quantile(LogSyncs, 0.5, member.Earlier) > SlowSeconds);
    }

    private static IEnumerable<Finding> Judge(IEnumerable<MemberFacts> members)
    {
        foreach (MemberFacts member in members)
        {
            if (member.Metrics.Sum("etcd_disk_backend_out_of_space") > 0)
            {
                yield return new Finding(Name, Severity.Error, $"the disk of member {member.Title} is full: it refuses writes until there is room")
                {
                    Member = member.Title,
                    Action = MachineAction.FreeDiskSpace,
                    Machine = member.Machine,
                };
            }
            else if (member.Metrics.Sum("etcd_disk_stall_seconds") is > HungSeconds and var stalled)
            {
                yield return new Finding(Name, Severity.Error, $"the disk of member {member.Title} has not responded for {stalled:0} s")
                {
                    Member = member.Title,
                    Action = MachineAction.ReadKernelLog,
                    Machine = member.Machine,
                };
            }
            else if (member.SlowestSyncs is > SlowSeconds and var seconds && IsNoOutlier(member))
            {
                // A CPU limit leaves the machine idle, so only the member's own report can name it.
                if (member.IsShortOfCpu || !Reports(member, "cpu-delay") || Reports(member, "disk-delay"))
                    yield return SlowSyncs(member, seconds);
            }
        }
    }

    private static bool Reports(MemberFacts member, string check) => member.Problems.Any(reported => reported.Check == check);

    /// <summary>A sync is timed by the member, so the wait for a CPU after it counts, too.</summary>
    private static Finding SlowSyncs(MemberFacts member, double seconds)
    {
        string symptom = $"one sync of the log in a hundred takes {seconds * 1000:0} ms or more";
        // A busy machine does not explain it if the member itself finds only its disk slow.
        bool isCpu = member.IsShortOfCpu && (Reports(member, "cpu-delay") || !Reports(member, "disk-delay"));
        (string check, string what, MachineAction action) = isCpu
            ? ("cpu", $"member {member.Title} is short of CPU: tasks on its machine wait for one {member.CpuPressure * 100:0} % of the time, and {symptom}",
                MachineAction.RaiseCpuPriority)
            : (Name, $"the disk of member {member.Title} is slow: {symptom}", MachineAction.RaiseDiskPriority);
        Severity severity = seconds > TooSlowSeconds ? Severity.Error : Severity.Warning;
        return new Finding(check, severity, what)
        {
            Member = member.Title,
            Action = action,
            Machine = member.Machine,
        };
    }
}
