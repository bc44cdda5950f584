using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Checks;

/// <summary>Databases that are damaged, or were.</summary>
internal static class DamageCheck
{
    private const string ReadRepairs = "journalctl --unit=etcd --grep=server/repair --lines=10";

    public static IEnumerable<Finding> Of(ClusterFacts facts) => facts.Answering.Select(OfMember).OfType<Finding>();

    private static Finding? OfMember(MemberFacts member)
    {
        (Severity severity, string? what) =
            member.Metrics.Sum("etcd_disk_damaged_records") is > 0 and var records
                ? (Severity.Error,
                    $"has {records} damaged records, which it does not serve, and its snapshots fail; its log names the keys")
            : member.Metrics.Sum("etcd_disk_database_damaged") > 0
                ? (Severity.Error, "has a damaged database and serves only what it can verify; its log says why it is not repaired")
            : member.Metrics.Sum("etcd_disk_recent_repairs") > 0
                ? (Severity.Warning, "has repaired its database; check its disk and memory, then delete member/damaged.db if it has one")
            : (Severity.Warning, null);
        return what is null ? null : new Finding("damage", severity, $"member {member.Title} {what}")
        {
            Member = member.Title,
            Cure = ReadRepairs,
            Machine = member.Machine,
        };
    }
}
