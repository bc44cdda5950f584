using System.Text.Json;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Security.Rules;
using Etcd.Foundation;

namespace Etcd.Doctor.Security;

/// <summary>How a cluster meets the security requirements: failed items first, then those that were not checked.</summary>
/// <param name="Gaps">Members that gave no report, so that most items could not be checked for them.</param>
public sealed record SecurityReport(IReadOnlyList<SecurityItem> Items, IReadOnlyList<Observation> Gaps)
{
    private static readonly Rule[] s_rules =
    [
        .. AccessRules.All, .. TransportRules.All, .. CertificateRules.All, .. FileRules.All, .. DataRules.All, .. ElsewhereRules.All,
    ];

    /// <summary>The items whose fixes depend on each other in a cluster that is not managed.</summary>
    private static readonly string[] s_guided = ["authentication", "clients-as-peers", "audit", "encryption", "backup"];

    /// <summary>The page that has the fixes in the right order; empty if none applies.</summary>
    public string Guide { get; init; } = "";

    /// <summary>Of all items.</summary>
    public static IEnumerable<string> Ids => s_rules.Select(static rule => rule.Id);

    public string Summary => $"{Count(Outcome.Failed)} failed, {Count(Outcome.NotChecked)} not checked, {Count(Outcome.Passed)} passed"
        + (Count(Outcome.Warning) is > 0 and var warnings ? $", {warnings} with a warning" : "");

    /// <summary>Judges the facts.</summary>
    /// <param name="etcdctl">The words with which the reader calls <c>etcdctl</c>; endpoints are added.</param>
    /// <param name="skipped">Ids of items that count as not checked.</param>
    public static SecurityReport Of(SecurityFacts facts, IReadOnlyList<string> etcdctl, IReadOnlyCollection<string> skipped)
    {
        MemberFacts[] members = [.. facts.Members.Select(static one => one.Member)];
        var commands = new Commands(
            etcdctl, [.. members.Where(static one => one is { Answers: true, IsLearner: false }).Select(static one => one.Endpoint)]);
        var cluster = new Inspection(facts, commands);
        SecurityItem[] items = [.. s_rules.Select(rule => new SecurityItem(
            rule.Id, rule.Title, rule.References,
            skipped.Contains(rule.Id) ? [Observation.NotChecked("skipped on request")] : rule.Judge(cluster)))];
        bool needsGuide = cluster.IsHandMade && items.Any(static item => item.Outcome == Outcome.Failed && s_guided.Contains(item.Id));
        var asRoot = new Fix("run the check as root", commands.Anywhere("--user=root", "doctor", "--security"));
        return new SecurityReport(
            [.. items.OrderByDescending(static item => item.Outcome)],
            cluster.Each(member =>
                member.Report is null ? Observation.NotChecked(member.Obstacle, member.NeedsRoot ? asRoot : null) : null))
        {
            Guide = needsGuide ? Fixes.HardeningGuide : "",
        };
    }

    public int Count(Outcome outcome) => Items.Count(item => item.Outcome == outcome);

    public static string WordFor(Outcome outcome) => outcome switch
    {
        Outcome.Passed => "passed",
        Outcome.Warning => "warning",
        Outcome.Failed => "failed",
        _ => "not checked",
    };

    /// <summary>For programs and for the console, as properties of the current object (docs/secure/security-check.md#json).</summary>
    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteNumber("failed", Count(Outcome.Failed));
        json.WriteNumber("not_checked", Count(Outcome.NotChecked));
        json.WriteNumber("passed", Count(Outcome.Passed));
        json.WriteNumber("warnings", Count(Outcome.Warning));
        json.WriteString("guide", Guide);
        Write(json, "gaps", Gaps);
        json.WriteObjects("items", Items, item =>
        {
            json.WriteString("id", item.Id);
            json.WriteString("title", item.Title);
            json.WriteStrings("references", item.References);
            json.WriteString("result", WordFor(item.Outcome));
            Write(json, "observations", item.Observations);
        });
    }

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<Observation> all) => json.WriteObjects(name, all, observation =>
    {
        json.WriteString("result", WordFor(observation.Outcome));
        json.WriteStrings("members", observation.Members);
        json.WriteString("evidence", observation.Evidence);
        json.WriteString("fix", observation.Fix?.Advice ?? "");
        json.WriteString("command", observation.Fix?.Command ?? "");
        json.WriteStrings("machines", observation.Machines);
    });
}
