using System.Globalization;
using System.Text;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Doctor;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Moving;
using Etcd.Doctor.Security;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Doctor;

/// <summary><c>doctor</c>: what is wrong with the cluster, and the command that fixes it.</summary>
internal static class DoctorCommand
{
    private const int ErrorCode = 2, IncompleteCode = 2;

    public static Command Create() => new Command
    {
        Use = "doctor",
        Short = "Says what is wrong with the cluster, and which command fixes it",
        IsOwn = true,
        Long = """
            Asks every member of the cluster and reports what is wrong: members, quorum, versions, clocks, disks,
            quota, fragmentation, memory, alarms, certificates, leases, watchers, the archive, encryption, the audit
            log, and whether each member could start again. Each finding comes with a command that can be pasted into
            a shell. What it could not check goes to standard error. It changes nothing.

            Exit code 0: healthy; 1: warnings; 2: something does not work; 3: it found nothing, but could not compare
            the members' data, which takes the role root or etcd:monitor. --write-out=json is for programs.

            With --security it checks the set-up instead: the etcd items of the CIS Kubernetes Benchmark and the
            Kubernetes STIG, the findings of Trail of Bits' audit, authentication, audit log, encryption and backup.
            Each item is passed, failed or not checked, with its evidence and its fix. It needs one of those roles.

            Exit code 0: no item failed; 1: an item failed; 2: none failed, but a member gave no report.

            With --before-move it asks a cluster that runs Go's etcd, and lists what will differ under this server, the
            setting that avoids each difference, and what it could not see.

            Exit code 0: it saw nothing to do first; 1: it did; 2: it did not, but the report is incomplete.
            """,
        Group = CommandGroup.Maintenance,
        Run = RunAsync,
        CheckArguments = static arguments => arguments.Count == 0 ? null : "doctor command accepts no arguments",
    }.With(
        Flag.Bool("security", value: false, "check the security of the set-up instead of the cluster's health"),
        Flag.Bool("before-move", value: false, "list what will differ when this cluster moves from Go's etcd to this server"),
        Flag.List("http-endpoints", "", "with --before-move: the members' --listen-client-http-urls, comma-separated"),
        Flag.List("skip", "", "with --security: ids of items that count as not checked, comma-separated"));

    private static async Task RunAsync(Invocation invocation)
    {
        IReadOnlyList<string> skipped = invocation.Globals.List("skip");
        bool checksSecurity = invocation.Globals.IsOn("security"), checksMove = invocation.Globals.IsOn("before-move");
        if (checksSecurity && checksMove)
            throw Invocation.BadArguments("--security and --before-move are separate reports; give one of them");
        if (invocation.Globals.List("http-endpoints").Count > 0 && !checksMove)
            throw Invocation.BadArguments("--http-endpoints needs --before-move");
        if (skipped.Count > 0 && !checksSecurity)
            throw Invocation.BadArguments("--skip needs --security");
        if (skipped.Except(SecurityReport.Ids, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
            throw Invocation.BadArguments($"--skip: there is no item \"{unknown}\"; the ids are {string.Join(", ", SecurityReport.Ids)}");
        using var cluster = new ClusterView(invocation);
        await (checksSecurity ? CheckSecurityAsync(invocation, cluster, skipped)
            : checksMove ? CheckMoveAsync(invocation, cluster)
            : CheckHealthAsync(invocation, cluster));
    }

    private static async Task CheckMoveAsync(Invocation invocation, ClusterView cluster)
    {
        var report = MoveReport.Of(await cluster.AskSecurityAsync(probesListeners: false, invocation.Globals.List("http-endpoints")));
        report = await report.WithAlarmsAsync(cluster.Client, invocation.Interrupted);
        invocation.Report(() => MoveText.Of(report), () => JsonOutput.Line(report.WriteTo));
        invocation.End(OutcomeOf(report.ActionCount, report.Gaps.Count));
    }

    private static async Task CheckHealthAsync(Invocation invocation, ClusterView cluster)
    {
        ClusterFacts facts = await cluster.AskAsync();
        var diagnosis = Diagnosis.Of(facts, OwnWords(invocation), SetupFolder.Holds(invocation.Globals.Text("cert")));
        string? open =
            await OpenCluster.DescribeAsync(facts, cluster.Client, cluster.HasCertificate, cluster.IsAnonymous, invocation.Interrupted);
        invocation.Report(() => ToText(diagnosis), () => JsonOutput.Line(json =>
        {
            diagnosis.WritePropertiesTo(json);
            if (open is not null)
                json.WriteString("open", open);
        }));
        // Scripts read standard output and the exit code, and an open cluster can be healthy.
        if (open is not null && !invocation.WritesJson)
            invocation.Terminal.Error.WriteLine(TerminalText.Printable($"open to all: {open}; see etcdctl doctor --security"));
        foreach (string gap in invocation.WritesJson ? [] : diagnosis.NotChecked)
            invocation.Terminal.Error.WriteLine(TerminalText.Printable($"not checked: {gap}"));
        invocation.End(diagnosis switch
        {
            { IsHealthy: true } => CommandOutcome.Done,
            { Findings: [var worst, ..] } => CommandOutcome.Failed(code: worst.Severity == Severity.Error ? ErrorCode : ExitCode.Error),
            _ => CommandOutcome.Incomplete(),
        });
    }

    private static async Task CheckSecurityAsync(Invocation invocation, ClusterView cluster, IReadOnlyList<string> skipped)
    {
        SecurityFacts facts = await cluster.AskSecurityAsync();
        var report = SecurityReport.Of(facts, OwnWords(invocation), skipped);
        invocation.Report(() => SecurityText.Of(report), () => JsonOutput.Line(report.WriteTo));
        invocation.End(OutcomeOf(report.Count(Outcome.Failed), report.Gaps.Count));
    }

    private static CommandOutcome OutcomeOf(int failures, int gaps) =>
        failures > 0 ? CommandOutcome.Failed() : gaps > 0 ? CommandOutcome.Incomplete(code: IncompleteCode) : CommandOutcome.Done;

    /// <summary>How this user calls the program, so that advised commands reach the same cluster. Variables stay set, and passwords are not repeated.</summary>
    private static string[] OwnWords(Invocation invocation)
    {
        var words = new List<string> { "etcdctl" };
        string[] names = ["cacert", "cert", "key", "key-password-file", "insecure-skip-tls-verify", "insecure-transport", "user"];
        foreach (string name in names)
        {
            string variable = "ETCDCTL_" + name.Replace('-', '_').ToUpperInvariant();
            string value = name.StartsWith("insecure", StringComparison.Ordinal)
                ? invocation.Globals.IsOn(name) ? "true" : "false"
                : invocation.Globals.Text(name);
            if (invocation.Globals.IsChanged(name) && invocation.Terminal.Environment.GetValueOrDefault(variable) != value)
                words.Add($"--{name}={(name == "user" ? value.Split(':')[0] : value)}");
        }
        return [.. words];
    }

    private static string ToText(Diagnosis diagnosis)
    {
        if (diagnosis.Findings.Count == 0)
        {
            // Members with different releases are a finding.
            string release = diagnosis.Releases is [var only] ? $" (release {only.Key})" : "";
            return TerminalText.Printable(diagnosis.Headline + release) + "\n";
        }
        var text = new StringBuilder();
        foreach (Finding finding in diagnosis.Findings)
        {
            string since = finding.Since is { } began
                ? $", since {began.ToLocalTime().ToString("yyyy-MM-dd HH:mm zzz", CultureInfo.InvariantCulture)}"
                : "";
            string where = finding.Machine.Length > 0 ? $"on {finding.Machine}: " : "";
            string severity = finding.Severity == Severity.Error ? "error" : "warning";
            text.Append(CultureInfo.InvariantCulture, $"{severity,-9}{TerminalText.Printable(finding.Message)}{since}\n");
            if (finding.Fix.Length > 0)
                text.Append(CultureInfo.InvariantCulture, $"{"",-9}fix: {TerminalText.Printable(finding.Fix)}\n");
            if (finding.Command.Length > 0)
                text.Append(CultureInfo.InvariantCulture, $"{"",-9}{TerminalText.Printable(where)}{TerminalText.Printable(finding.Command)}\n");
        }
        return text.ToString();
    }
}
