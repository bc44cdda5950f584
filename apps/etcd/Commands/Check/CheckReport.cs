using System.Text.Json;
using Etcd.Cli;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Restarting;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Check;

/// <summary>One reason why <c>etcd check</c> fails.</summary>
/// <param name="Need">What is missing or wrong, such as <c>key</c> or <c>archive</c>.</param>
internal sealed record CheckProblem(string Need, string Message, string Fix) : Problem(Message, Fix);

/// <summary>What <c>etcd check</c> has found. A member starts in spite of warnings.</summary>
internal sealed record CheckReport
{
    /// <summary>A member starts without these two, and reports them itself.</summary>
    public const string Archive = "archive", Renewal = "renewal";

    /// <summary>systemd cannot set up the unit, so it would not even run the program.</summary>
    public const string Systemd = "systemd";

    public bool IsReady => Problems.Count == 0;

    public bool WouldStart => Problems.All(static problem => problem.Need is Archive or Renewal or NextBoot.Reboot);

    public string ProblemLines => string.Concat(Problems.Select(static one => $"  problem  {one.Message}\n  fix      {one.Fix}\n"));

    public string WarningLines => string.Concat(Warnings.Select(static one => $"  warning  {one}\n"));

    public IReadOnlyList<CheckProblem> Problems { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>Reads the output of an <c>etcd check -w json</c> in another process.</summary>
    /// <exception cref="JsonException">It is not JSON.</exception>
    public static CheckReport Parse(string output)
    {
        using var json = JsonDocument.Parse(output);
        return new CheckReport
        {
            Warnings = [.. json.RootElement.GetProperty("warnings").EnumerateArray().Select(static one => one.ToString())],
            Problems = [.. json.RootElement.GetProperty("problems").EnumerateArray().Select(static one => new CheckProblem(
                one.GetProperty("need").ToString(), one.GetProperty("message").ToString(), one.GetProperty("fix").ToString()))],
        };
    }

    public CheckReport WithProblems(params IEnumerable<BootException> found) => WithProblems("settings", found);

    public CheckReport WithProblems(string need, params IEnumerable<BootException> found) =>
        this with { Problems = [.. Problems, .. found.Select(one => new CheckProblem(need, one.Message, one.Fix))] };

    public CheckReport WithWarnings(IEnumerable<string> found) => this with { Warnings = [.. Warnings.Union(found)] };

    public CheckReport WithFindings(IEnumerable<StartFinding> findings) => findings.Aggregate(this, static (report, finding) =>
        finding.Problem.Level != Severity.Warning
            ? report.WithProblems(finding.Need, new BootException(finding.Problem.Cause, finding.Problem.Fix))
            : report.WithWarnings([$"{finding.Problem.Cause}; {finding.Problem.Fix}"]));

    public void WriteTo(JsonResult json) => json.Member("ready", IsReady)
        .Objects("problems", Problems, one => json.Member("message", one.Message).Member("fix", one.Fix).Member("need", one.Need))
        .Member("warnings", Warnings);
}
