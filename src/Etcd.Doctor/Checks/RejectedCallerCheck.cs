using Etcd.Doctor.Facts;
using Etcd.Pki.Text;

namespace Etcd.Doctor.Checks;

/// <summary>Callers whose TLS handshakes fail because of a certificate. The cluster is healthy, and they are cut off from it.</summary>
internal static class RejectedCallerCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures cures) => facts.Members
        .SelectMany(static member => member.Metrics.All("etcd_tls_rejected_caller_info").Select(caller => (Member: member, Caller: caller)))
        .DistinctBy(static row => row.Caller.Labels)
        .Select(row => new Finding("callers", Severity.Warning, Describe(row.Member, row.Caller))
        {
            Member = row.Member.Title,
            Machine = HasMissedRenewal(row.Member, row.Caller) ? "" : row.Member.Machine,
            // That log line has the certificate, the flag and the fix.
            Cure = HasMissedRenewal(row.Member, row.Caller)
                ? cures.Anywhere("client", "add", row.Caller.Label("common_name"))
                : $"journalctl -u etcd --since -1h | grep 'rejected connection' | grep -F {ShellWord.Quote(row.Caller.Label("address"))}",
        });

    /// <summary>The name is only a claim. That is safe: without permissions, <c>client add</c> serves only a client that exists.</summary>
    private static bool HasMissedRenewal(MemberFacts member, MetricSample caller) =>
        member.RenewsCertificates && caller.Label("side") == "client" && caller.Label("cause") is "Expired" or "UnknownAuthority"
        && caller.Label("common_name") is [not '-', ..] and not "root";

    private static string Describe(MemberFacts member, MetricSample caller)
    {
        string who = caller.Label("common_name") is { Length: > 0 } name ? $"\"{name}\"" : "a caller";
        string why = caller.Label("cause") switch
        {
            "UnknownAuthority" => "its certificate is from a CA that is not trusted; after a new CA, it needs the new files and a restart",
            "Expired" => "its certificate has expired",
            "NotYetValid" => "its certificate is not valid yet",
            "Revoked" => "its certificate is revoked",
            "RemoteAlert" => "it does not accept the member's certificate",
            var other => $"its certificate is not accepted ({other})",
        };
        return $"{who} at {caller.Label("address")} could not connect to the {caller.Label("side")} port of member {member.Title} "
            + $"in the last 10 minutes: {why}";
    }
}
