using System.Text.Json;
using Etcd.Doctor.Checks;
using Etcd.Doctor.Facts;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor;

/// <summary>What is wrong with a cluster, the worst first.</summary>
/// <param name="Praise">The sentence for a cluster without findings.</param>
public sealed record Diagnosis(string Praise, IReadOnlyList<Finding> Findings)
{
    private static readonly Func<ClusterFacts, Commands, IEnumerable<Finding>>[] s_checks =
    [
        QuorumCheck.Of, DataCheck.Of, V2Check.Of, AlarmCheck.Of,
        MemberCheck.Of, DiskCheck.Of, SpaceCheck.Of, MemoryCheck.Of, CertificateCheck.Of, SharedNameCheck.Of,
        ClockCheck.Of, LeaseCheck.Of, WatcherCheck.Of, VersionCheck.Of, ArchiveCheck.Of, SettingsCheck.Of,
        ReportedCheck.Of, ArchiveCheck.OfFence, RefusalOf, ReportedCheck.OfUnseen, QuorumCheck.OfSize,
    ];

    /// <summary>What doctor cannot see in this cluster, so that "healthy" does not claim it.</summary>
    public IReadOnlyList<string> NotChecked { get; init; } = [];

    /// <summary>A part of <see cref="NotChecked"/> is the members' data, so they may differ although there is no finding.</summary>
    public bool LacksComparison { get; init; }

    /// <summary>The names of the members that run each release.</summary>
    public IReadOnlyList<IGrouping<string, string>> Releases { get; init; } = [];

    public bool IsHealthy => Findings.Count == 0 && !LacksComparison;

    /// <summary>One sentence about all of it.</summary>
    public string Headline => Findings.Count switch
    {
        0 => LacksComparison ? "incomplete: no problem was found, but the members' data could not be compared" : Praise,
        1 => Findings[0].Message,
        _ => $"{Findings[0].Message} (and {Findings.Count - 1} more)",
    };

    /// <summary>Runs all checks.</summary>
    /// <param name="etcdctl">The words with which the reader calls <c>etcdctl</c>, with the flags for TLS and log-in; endpoints are added.</param>
    /// <param name="mayLackService">The reader's files are in a <see cref="SetupFolder"/>.</param>
    public static Diagnosis Of(ClusterFacts facts, IReadOnlyList<string> etcdctl, bool mayLackService = false)
    {
        // A learner refuses nearly every command, and a member without a leader cannot carry one out.
        MemberFacts[] able = [.. facts.Answering.Where(member => !member.IsLearner && (member.LeaderId != 0 || facts.Leader is null))];
        string[] endpoints = [.. (able.Length > 0 ? able : facts.Members.Where(static member => member.HasStarted)).Select(static member => member.Endpoint)];
        var commands = new Commands(etcdctl, endpoints);
        // Stable: among equals, the order of the checks stays.
        Finding[] findings =
            [.. s_checks.SelectMany(check => check(facts, commands)).OrderByDescending(static finding => finding.Severity)];
        if (findings.FirstOrDefault(static finding => finding.Check == QuorumCheck.Name) is { } quorum)
            findings = [.. findings.Select(finding => finding.NeedsQuorum ? AfterQuorum(finding, quorum) : finding)];
        string[] uncompared = [.. DataCheck.NotChecked(facts), .. V2Check.NotChecked(facts)];
        return new Diagnosis(Healthy(facts), [.. findings.Select(finding => Render(finding, facts, mayLackService))])
        {
            Releases =
            [
                .. facts.Answering.Where(static one => one.Release is not null).OrderBy(static one => one.Title, StringComparer.Ordinal)
                    .GroupBy(static one => one.Release!.Name, static one => one.Title, StringComparer.Ordinal),
            ],
            LacksComparison = uncompared.Length > 0,
            NotChecked =
                [.. ReportedCheck.NotChecked(facts), .. uncompared, .. SettingsCheck.NotChecked(facts), .. DiskCheck.NotChecked(facts)],
        };
    }

    /// <summary>For programs and for the console: <c>healthy</c>, <c>headline</c> and <c>findings</c>.</summary>
    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        WritePropertiesTo(json);
        json.WriteEndObject();
    }

    /// <summary>The same, in an object that has more.</summary>
    public void WritePropertiesTo(Utf8JsonWriter json)
    {
        json.WriteBoolean("healthy", IsHealthy);
        json.WriteString("headline", Headline);
        json.WriteObjects("findings", Findings, finding =>
        {
            json.WriteString("check", finding.Check);
            json.WriteString("severity", finding.Severity == Severity.Error ? "error" : "warning");
            json.WriteString("what", finding.Message);
            if (finding.Member.Length > 0)
                json.WriteString("member", finding.Member);
            if (finding.Since is { } since)
                json.WriteString("since", since.UtcDateTime);
            if (finding.Machine.Length > 0)
                json.WriteString("machine", finding.Machine);
            if (finding.Fix.Length > 0)
                json.WriteString("fix", finding.Fix);
            json.WriteString("cure", finding.Command);
        });
        json.WriteStrings("notChecked", NotChecked);
        json.WriteObjects("releases", Releases, members =>
        {
            json.WriteString("release", members.Key);
            json.WriteStrings("members", members);
        });
    }

    private static Finding AfterQuorum(Finding finding, Finding quorum) => finding with
    {
        Message = $"{finding.Message} (the cluster needs a leader first)",
        Command = quorum.Command,
        Action = quorum.Action,
        Machines = quorum.Machines,
    };

    private static Finding Render(Finding finding, ClusterFacts facts, bool mayLackService)
    {
        if (finding.Action is not { } action)
            return finding;
        Remedy step = MemberDeployment.Of(facts.Members, finding.Machines, mayLackService).Render(action, finding.ActionArgument);
        string fix = finding.Fix.Length > 0 && step.Note.Length > 0 ? $"{finding.Fix}; {step.Note}" : finding.Fix + step.Note;
        return finding with { Command = step.Command, Machines = step.Machines, Fix = fix };
    }

    private static string Healthy(ClusterFacts facts) => facts.Members.Count == 1
        ? "healthy: the only member answers"
        : $"healthy: all {facts.Members.Count} members answer, {facts.Leader?.Title} leads";

    private static IEnumerable<Finding> RefusalOf(ClusterFacts facts, Commands commands) =>
        facts.Refusal is not { } refusal || facts.Answering.All(static member => member.HasNoData) ? []
        : facts.Answering.All(static member => member.IsLearner) ? [OnlyLearners(commands)]
        : [new Finding("access", Severity.Warning, $"members, alarms and leases could not be read: {refusal}") { Command = commands.Anywhere("--user=root", "doctor") }];

    /// <summary>A learner cannot list the members, and keeps naming its last leader when all voters are gone.</summary>
    private static Finding OnlyLearners(Commands commands) =>
        new("access", Severity.Warning, "only a learner responds, and it cannot tell whether the cluster has a quorum")
        {
            Fix = "check that --endpoints includes the voters. If they are lost for good, see docs/recover/recover.md",
            Command = commands.Anywhere("endpoint", "status"),
        };
}
