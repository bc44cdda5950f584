using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Checks;

/// <summary>What keeps a managed cluster's certificates from staying valid. An end that is near says nothing there.</summary>
internal static class RenewalCheck
{
    public const string ReadFailure = "journalctl -u etcd | grep 'cannot renew certificates' | tail -1";

    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures cures)
    {
        foreach (MemberFacts member in facts.Members.Where(static member => member.CannotRenew))
        {
            yield return new Finding("certificates", Severity.Error, $"member {member.Title} cannot renew its certificates")
            {
                Member = member.Title,
                Machine = member.Machine,
                Cure = ReadFailure,
            };
        }
        string? why = facts.Members.Max(static member => (double?)member.Metrics.Sum("etcd_pki_rotation_step")) is > 0 and var step
            ? $"a rotation of the CAs is at step {step:0} of 4"
            : facts.Members.Any(static member => member.Metrics.Sum("etcd_pki_ca_expiring") > 0) ? "the cluster's CAs expire within a year"
            : null;
        if (why is not null)
            yield return new Finding("certificates", Severity.Warning, why) { Cure = cures.Anywhere("pki", "rotate") };
        IEnumerable<MetricSample> overdue = facts.Members.SelectMany(static member => member.Metrics.All("etcd_pki_overdue_client_info"));
        foreach (MetricSample client in overdue.DistinctBy(static client => (client.Label("name"), client.Label("address"))))
        {
            string what = $"client \"{client.Label("name")}\" has not renewed its certificate, which ends at {client.Label("not_after")}";
            yield return new Finding("certificates", Severity.Warning, what)
            {
                Machine = client.Label("address"),
                Cure = ". ./etcdctl.env && etcdctl client renew",
            };
        }
    }
}
