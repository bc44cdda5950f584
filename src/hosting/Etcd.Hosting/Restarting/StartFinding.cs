using Etcd.Foundation.Health;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.Hosting.Restarting;

/// <summary>What stands in the way of a member's next start. It is an error if that start would fail, unknown if it may, and a
/// warning if a later one may.</summary>
/// <param name="Need">The name of what the start needs, such as <c>key</c>.</param>
internal sealed record StartFinding(string Need, HealthProblem Problem)
{
    /// <summary>Turns the failure that a start would have into a finding.</summary>
    public static StartFinding Of(string need, Exception problem)
    {
        BootException failure = StartFailure.Explain(problem);
        string summary = problem is TlsConfigException
            ? "would reject every caller after its next start: a CA file or revocation list is invalid"
            : "could not start again: something that its settings name is missing or invalid";
        return new(need, new HealthProblem(Severity.Error, summary) { Cause = failure.Message, Fix = failure.Fix });
    }

    /// <summary>Runs every check, so that one failure does not hide the next.</summary>
    public static List<StartFinding> Collect(params IEnumerable<(string Need, Func<IEnumerable<HealthProblem>> Check)> needs)
    {
        List<StartFinding> findings = [];
        foreach ((string need, Func<IEnumerable<HealthProblem>> check) in needs)
        {
            try
            {
                foreach (HealthProblem problem in check())
                    findings.Add(new StartFinding(need, problem));
            }
            catch (Exception problem) when (problem is not (OutOfMemoryException or OperationCanceledException))
            {
                findings.Add(Of(need, problem));
            }
        }
        return findings;
    }
}
