using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Checks;

/// <summary>Finds the voters of a managed cluster whose certificates lack a name that most voters have, such as a load balancer's. A join
/// does not copy <c>--other-names</c>, because those may also name one machine.</summary>
internal static class SharedNameCheck
{
    private static readonly StringComparer s_hosts = StringComparer.OrdinalIgnoreCase;

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        MemberFacts[] voters = [.. facts.Voters.Where(static one => one is { RenewsCertificates: true, Certificate.Hosts.Count: > 0 })];
        // The members of an adopted cluster may have had one certificate with the names of all machines, and kubeadm adds ::1.
        string[] shared = [.. voters.SelectMany(static voter => voter.Certificate!.Hosts.Distinct(s_hosts))
            .GroupBy(static host => host, s_hosts).Where(same => same.Count() >= facts.Majority).Select(static same => same.Key)
            .Except(facts.Members.SelectMany(OwnNamesOf).Append("::1"), s_hosts)];
        foreach (MemberFacts voter in voters)
        {
            if (string.Join(',', shared.Except(voter.Certificate!.Hosts, s_hosts)) is not [_, ..] missing)
                continue;
            yield return new Finding(
                "certificates", Severity.Warning,
                $"the certificate of member {voter.Title} lacks {missing}, which most members have; clients that call it so reject it")
            {
                Member = voter.Title,
                Fix = $"add {missing} to its --other-names, and restart it",
                Command = commands.Anywhere("member", "ok-to-stop", voter.Title),
            };
        }
    }

    private static IEnumerable<string> OwnNamesOf(MemberFacts member) => member.ClientUrls.Concat(member.PeerUrls)
        .Select(static url => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) ? parsed.IdnHost : "").Append(member.Name);
}
