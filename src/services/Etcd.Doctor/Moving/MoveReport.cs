using System.Text.Json;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Foundation;

namespace Etcd.Doctor.Moving;

/// <summary>What will differ when a cluster's members move from Go's etcd to this server, and what could not be seen.</summary>
/// <param name="Differences">Those that need action come first.</param>
/// <param name="Gaps">Members and facts that this run has missed, and another one might get.</param>
/// <param name="NotSeen">What no client can see, each with the way to check it.</param>
/// <param name="Moved">The names of the members that run this server already.</param>
public sealed record MoveReport(
    IReadOnlyList<MoveDifference> Differences, IReadOnlyList<string> Gaps, IReadOnlyList<string> NotSeen, IReadOnlyList<string> Moved)
{
    public const string AlarmId = "alarm";

    /// <summary>Null unless listing them has failed.</summary>
    public string? WhyAlarmsAreUnknown { get; private init; }

    public int ActionCount => Differences.Count(static difference => difference.NeedsAction);

    public static MoveReport Of(SecurityFacts facts)
    {
        InspectedMember[] all = [.. facts.Members.OrderBy(static one => one.Member.Title, StringComparer.Ordinal)];
        GoMember[] go = [.. all.Where(static one => one.Member.Answers && !IsOurs(one)).Select(static one => new GoMember(one))];
        IEnumerable<MoveDifference> differences =
            from member in go
            from difference in (facts.IsAuthEnabled == false ? [] : MoveRules.OfAuthentication(member))
                .Concat(MoveRules.OfSetup(member)).Concat(MoveRules.OfOperation(member))
                .Concat(all.Length > 1 ? MoveRules.OfMixedCluster(member, facts.IsAuthEnabled != false) : [])
            group (Difference: difference, Member: member) by difference.Id into same
            // Clients move between members, so the worst finding holds for all of them.
            let worst = same.MaxBy(static one => (one.Difference.NeedsAction, one.Member.NeededMemoryBytes)).Difference
            orderby worst.NeedsAction descending
            select worst with { Members = [.. same.Select(static one => one.Member.Facts.Title)] };

        List<string> gaps = [.. all.Where(static one => !IsOurs(one)).Select(GapOf).OfType<string>()];
        gaps.AddRange(go.Where(static member => member is { UsesAutoTls: true, ShowsClientCa: false }).Select(static member =>
            $"{member.Facts.Title}: it uses auto-tls, and doctor cannot see whether ETCD_TRUSTED_CA_FILE or a config file names a CA. "
            + "If so, this server will reject clients without a certificate from that CA; run `etcd check` on its machine"));
        if (facts.IsAuthEnabled is null && go.Length > 0)
        {
            gaps.Add("the cluster has not said whether authentication is on; this report assumes that it is. If so, log in with --user, "
                + "or use the certificate of a user other than root");
        }
        return new MoveReport([.. differences], gaps, [.. NotSeenOf(go)], [.. all.Where(IsOurs).Select(static one => one.Member.Title)]);
    }

    /// <summary>Adds the cluster's alarms, during which more requests are disputed than at other times.</summary>
    public async Task<MoveReport> WithAlarmsAsync(EtcdClient client, CancellationToken cancellationToken)
    {
        try
        {
            if (Differences.Count == 0 || (await client.Maintenance.AlarmListAsync(cancellationToken)).Alarms is not [var alarm, ..])
                return this;
            var raised = new MoveDifference(
                AlarmId, $"the alarm {alarm.Alarm.ToString().ToUpperInvariant()} is raised, and a mixed cluster can diverge during it",
                "end its cause before the move; etcdctl doctor says how")
            { NeedsAction = true, Members = [.. Differences.SelectMany(static each => each.Members).Distinct(StringComparer.Ordinal)] };
            return this with { Differences = [raised, .. Differences] };
        }
        catch (EtcdClientException failure)
        {
            return this with
            {
                NotSeen = [.. NotSeen, $"the alarms ({failure.Cause}); do not move while one is raised"],
                WhyAlarmsAreUnknown = failure.Cause,
            };
        }
    }

    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteObjects("differences", Differences, difference =>
        {
            json.WriteString("id", difference.Id);
            json.WriteBoolean("needsAction", difference.NeedsAction);
            json.WriteString("what", difference.Message);
            json.WriteString("fix", difference.Fix);
            json.WriteStrings("members", difference.Members);
        });
        json.WriteStrings("incomplete", Gaps);
        json.WriteStrings("notSeen", NotSeen);
        json.WriteStrings("moved", Moved);
    }

    private static bool IsOurs(InspectedMember one) => one.Member.IsOurs || one.Report is not null;

    private static string? GapOf(InspectedMember one) =>
        !one.Member.Answers ? $"{one.Member.Title}: {one.Obstacle}"
        : one.CommandLine.Count == 0 || one.Member.Metrics.All("etcd_server_id").Count == 0
            ? $"{one.Member.Title}: its endpoint does not serve a member's /metrics and /debug/vars, so its flags and size are unknown; "
                + "if it has --listen-client-http-urls, add --http-endpoints with those URLs. "
                + "Otherwise use the table in docs/start/migrating.md"
        : null;

    private static IEnumerable<string> NotSeenOf(GoMember[] members)
    {
        if (members.Length == 0)
            yield break;
        yield return "settings in variables or a config file, also those advised above. A member with a config file ignores variables, "
            + "so write each as a key there, such as \"enable-v2: false\". On each machine, `etcd check` warns of settings that differ";
        yield return "ETCD_CA_FILE and ETCD_PEER_CA_FILE. Go's etcd ignores those, and this server "
            + "demands certificates: remove them if callers have none";
        yield return "whether the members have the same data. Run `etcdctl doctor` for that, which reads each member's whole database";
        yield return "the clients' programs and versions, memory limits, and backup jobs";
    }
}
