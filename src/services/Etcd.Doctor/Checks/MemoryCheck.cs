using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Members whose keys, leases and users come near the limit at which writes are rejected (docs/deploy/sizing.md).</summary>
internal static class MemoryCheck
{
    private const string Used = "etcd_server_memory_bytes", Limit = "etcd_server_memory_limit_bytes";

    // As the alert EtcdMemoryNearLimit of packaging/monitoring.
    private const double NearLimit = 0.8;

    private const double HeapFraction = 0.75;
    private const int OldRevisionBytes = 12;

    // A compaction costs watchers their history, so it is advised only if it frees this fraction of the state.
    private const double WorthCompacting = 0.1;

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        foreach (MemberFacts member in facts.Answering)
        {
            double state = Read(member, Used, "state"), limit = Read(member, Limit, "state");
            if (limit <= 0 || state <= NearLimit * limit)
                continue;
            (Severity severity, string effect) = state >= limit
                ? (Severity.Error, "it rejects writes")
                : (Severity.Warning, "at 100 % it rejects writes");
            string symptom = $"member {member.Title} uses {Math.Floor(100 * state / limit):0} % of its memory for keys, leases and users "
                + $"({ByteText.Of(state)} of {ByteText.Of(limit)}); {effect}";
            long revisions = OldRevisions(member);
            yield return (double)revisions * OldRevisionBytes >= WorthCompacting * state
                ? new Finding("memory", severity, $"{symptom}. Up to {revisions} old revisions are not compacted")
                {
                    Member = member.Title,
                    Command = commands.Compact(member.Revision),
                    NeedsQuorum = true,
                }
                : new Finding("memory", severity, $"{symptom}. {Cause(member, state)}: {Remedy(member, state / limit)}")
                {
                    Member = member.Title,
                    Action = MachineAction.ShowMemoryLimits,
                    Machine = member.Machine,
                };
        }
    }

    /// <summary>An estimate: a revision may have created a key, or changed many.</summary>
    private static long OldRevisions(MemberFacts member) =>
        member.Revision - (member.CompactedRevision > 0 ? member.CompactedRevision : member.KeyCount);

    private static string Cause(MemberFacts member, double state) => Read(member, Used, "sessions") is var sessions && sessions > state / 2
        ? $"It has {member.KeyCount} keys, and its connections, calls and watches take another {ByteText.Of(sessions)}"
        : $"It has {member.KeyCount} keys";

    private static string Remedy(MemberFacts member, double fraction)
    {
        double memory = member.Metrics.Sum("etcd_server_memory_heap_limit_bytes") / HeapFraction;
        double needed = 2 * Math.Round(fraction) * memory;
        return $"delete keys and compact, or raise its memory from {ByteText.Of(memory)} to {ByteText.Of(needed)}";
    }

    private static double Read(MemberFacts member, string metric, string use) =>
        member.Metrics.All(metric).Where(sample => sample.Label("use") == use).Sum(static sample => sample.Value);
}
