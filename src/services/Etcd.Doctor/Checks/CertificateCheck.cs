using System.Globalization;
using Etcd.Certificates.Names;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Certificates that have expired or will soon: the one that a member shows, and those that it says it uses.</summary>
internal static class CertificateCheck
{
    private static readonly TimeSpan s_soon = TimeSpan.FromDays(30);

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        foreach (MemberFacts member in facts.Members.Where(static member => !member.RenewsCertificates))
        {
            foreach (CertificateFacts certificate in member.Certificates.DistinctBy(static one => (one.Subject, one.NotAfter)))
            {
                TimeSpan left = certificate.NotAfter - facts.AskedAt;
                if (left > s_soon)
                    continue;
                string day = certificate.NotAfter.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
                bool isKubeadms = certificate.Subject != Kubeadm.Ca && member.Certificates.Any(static one => one.Subject == Kubeadm.Ca);
                yield return new Finding(
                    "certificates", left < TimeSpan.Zero ? Severity.Error : Severity.Warning,
                    $"the certificate \"{certificate.Subject}\" ({certificate.Use}) of member {member.Title} {(left < TimeSpan.Zero ? $"expired on {day}" : $"expires on {day}, in {(int)left.TotalDays} days")}")
                {
                    Member = member.Title,
                    Since = left < TimeSpan.Zero ? certificate.NotAfter : null,
                    Machine = isKubeadms ? member.Machine : "",
                    Action = isKubeadms ? MachineAction.Run : null,
                    ActionArgument = Kubeadm.Renew,
                    Command = isKubeadms ? "" : commands.At(member, "pki", "check", $"--endpoint={member.Endpoint}"),
                };
            }
        }
    }
}
