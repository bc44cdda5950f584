using Etcd.Doctor.Checks;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Requests;

namespace Etcd.Doctor.Moving;

/// <summary>The rows of docs/compat that a member's clients or operator can notice, each with the sign that it applies.</summary>
internal static class MoveRules
{
    private const double LeastMemoryBytes = 256 << 20;

    /// <summary>The differences that concern a cluster with authentication.</summary>
    public static IEnumerable<MoveDifference> OfAuthentication(GoMember member)
    {
        if (member.SkipsLoginChecks)
        {
            yield return new(
                "legacy-clients",
                "listing members and renewing leases will need a valid login; Patroni before 4.1.1 then loses its primary",
                $"if you have such a client, {member.Set("auth-legacy-clients", "true")} on every member")
            { NeedsAction = true };
            bool compacts = member.HasServed("Compact");
            yield return new(
                "compaction", $"compaction will need the role root{(compacts ? ", and a client compacts this cluster" : "")}",
                "grant that role to each user who compacts, such as that of kube-apiserver")
            { NeedsAction = compacts };
            yield return new(
                "anonymous-calls", "endpoint status, alarm list and the other lease calls will need a login",
                "give monitoring scripts a user; /health and /metrics need none");
        }
        yield return new("revoked-watches", "a running watch will end when its user loses the right to read, or gets a new password");
        if (member.Seen.V2 == V2State.Open || member.Seen.HasSwitch("enable-v2"))
            yield return new("v2-members", "changing members and users through the v2 API will need root", "log in as root for that");
        if (member.Seen.HasSwitch("enable-pprof"))
            yield return new("profiles", "/debug/pprof/ will need root", "log in as root for that");
    }

    /// <summary>The differences that follow from the member's release and flags.</summary>
    public static IEnumerable<MoveDifference> OfSetup(GoMember member)
    {
        if (member.Release < new Version(3, 4))
            yield return new("release", "this server takes over from release 3.4 or later", "upgrade to 3.4 first") { NeedsAction = true };
        if (member is { UsesAutoTls: true, ShowsClientCa: true })
        {
            yield return new(
                "auto-tls", "Go's etcd ignores --trusted-ca-file beside --auto-tls; here clients will need a certificate from that CA",
                "remove --trusted-ca-file if your clients have none")
            { NeedsAction = true };
        }
        if (member.Seen.CommandLine.Any(static word => word.Contains("_WITH_RC4_", StringComparison.Ordinal)
            || word.Contains("_WITH_3DES_", StringComparison.Ordinal)))
        {
            yield return new("cipher-suites", "the RC4 and 3DES suites will not be offered", "upgrade clients that have no other suite");
        }
        if (member.UsesTls && member.GoRelease >= new Version(1, 24))
        {
            yield return new(
                "post-quantum", "TLS may lose the key exchange X25519MLKEM768",
                "run on a system with OpenSSL 3.5 or later, or use the container image");
        }
        if (member.Seen.V2 != V2State.Open && !member.HasFlag("enable-v2"))
        {
            yield return new(
                "v2-api", "the v2 API will be on by default, and a single v2 write rules out Go's etcd 3.6 and later",
                $"unless you use that API, {member.Set("enable-v2", "false")}");
        }
        if (member.Release < new Version(3, 6))
            yield return new("peer-port", "the peer port will not serve gRPC", "give clients that use it a client URL");
        if (member.Release < new Version(3, 5))
            yield return new("json-status", "a failed precondition in the JSON API will have status 400 instead of 412");
    }

    /// <summary>The requests that the member and this server would apply differently while both are in the cluster.</summary>
    public static IEnumerable<MoveDifference> OfMixedCluster(GoMember member, bool mayHaveAuthentication) =>
        from dispute in Dispute.All
        where dispute.Concerns(member.Release) && (mayHaveAuthentication || !dispute.NeedsAuthentication)
        select new MoveDifference(
            $"request-{dispute.Id}", $"during the move, send no Go member {dispute.Request}: the members' data could diverge",
            dispute.FindPatch(member.Release) is { } patch ? $"if a client may do that, first upgrade Go's etcd to {patch} or later" : "");

    /// <summary>The differences in what a member needs, shows and does by itself.</summary>
    public static IEnumerable<MoveDifference> OfOperation(GoMember member)
    {
        double needed = Math.Ceiling(Math.Max(member.NeededMemoryBytes / LeastMemoryBytes, 1)) * LeastMemoryBytes;
        yield return new(
            "memory", "writes will be rejected when the keys no longer fit into the member's memory",
            $"if its memory is limited, allow at least {ByteText.Of(needed)}, and more for many leases or v2 keys (docs/deploy/sizing.md)")
        { NeedsAction = member.NeededMemoryBytes > Math.Max(LeastMemoryBytes, member.Facts.Metrics.Sum("process_resident_memory_bytes")) };
        yield return new(
            "shrinking", "the database file will shrink while the member runs, which can spoil a plain copy of it",
            $"back up with snapshots, or {member.Set("auto-defrag", "false")}");
        if (!member.Seen.HasSwitch("experimental-initial-corrupt-check"))
        {
            yield return new(
                "corruption-checks", "a member whose data differs from the others' will not serve",
                "run etcdctl doctor first, which compares the members");
        }
        yield return new("console", "the client port will serve a page under /console/", member.Set("enable-console", "false"));
        yield return new("go-metrics", "most go_* metrics will be missing", "use the process_* metrics in dashboards and alerts");
    }
}
