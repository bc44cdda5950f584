using Etcd.Doctor.Facts;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Security;

namespace Etcd.Doctor.Security;

/// <summary>One requirement of <see cref="SecurityReport"/>.</summary>
/// <param name="Title">Says what holds if it passes.</param>
internal sealed record Rule(string Id, string Title, string[] References, Func<Inspection, IReadOnlyList<Observation>> Judge);

/// <summary>A cluster as the rules see it.</summary>
internal sealed record Inspection(SecurityFacts Facts, Commands Commands)
{
    /// <summary>A member on a machine is not managed. A pod gets its settings from a chart or a manifest.</summary>
    public bool IsHandMade => Facts.Members.Any(static one =>
        one.Member is { Answers: true, RenewsCertificates: false, IsInContainer: false, Metrics.IsEmpty: false });

    /// <summary>Judges each member by its report, or else from outside.</summary>
    /// <param name="fromOutside">Null, as a function or as its result, if nothing can be seen from there.</param>
    public IReadOnlyList<Observation> Each(
        Func<SecurityFactsResponse, Observation> byReport, Func<InspectedMember, Observation?>? fromOutside = null) => Each(member =>
            member.Report is { } report
                ? byReport(report)
                : fromOutside?.Invoke(member) ?? Observation.NotChecked("it cannot be seen from outside"));

    /// <summary>Members with the same result share an observation. The worst comes first.</summary>
    public IReadOnlyList<Observation> Each(Func<InspectedMember, Observation?> judge) =>
    [
        .. Facts.Members.OrderBy(static one => one.Member.Title, StringComparer.Ordinal)
            .Select(one => (one.Member, Seen: KeepQuorum(judge(one), one.Member)))
            .Where(static one => one.Seen is not null)
            .GroupBy(static one => one.Seen!, static one => one.Member)
            .Select(static same => same.Key with
            {
                Members = [.. same.Select(static member => member.Title)],
                Machines = same.Key.Fix is { IsLocal: true }
                    ? [.. same.Select(static member => member.Machine.Length > 0 ? member.Machine : member.Title)
                        .Distinct(StringComparer.Ordinal)]
                    : [],
            })
            .Select(seen => seen.Fix is { IsLocal: true } fix ? Render(seen, fix) : seen)
            .OrderByDescending(static observation => observation.Outcome),
    ];

    /// <summary>Gives a fix the command that suits the members' deployment, and the machines that run it.</summary>
    private Observation Render(Observation seen, Fix fix)
    {
        Deployment deployment = MemberDeployment.Of([.. Facts.Members.Select(static one => one.Member)], seen.Machines);
        if (fix.Action is { } action && deployment.Render(action) is var step)
            return seen with { Fix = fix with { Command = step.Command }, Machines = step.Machines };
        return deployment is not Pods || fix.Command.Length == 0 ? seen : seen with
        {
            Fix = new($"a pod has no shell, so change its spec or the chart's values. On a machine you would {fix.Advice}: {fix.Command}"),
            Machines = [],
        };
    }

    /// <summary>Adds to a fix when its restart is safe, and withholds its command while the quorum needs the member.</summary>
    private Observation? KeepQuorum(Observation? seen, MemberFacts member)
    {
        MemberFacts[] voters = [.. Facts.Members.Select(static one => one.Member).Where(static one => !one.IsLearner && !one.IsUnlisted)];
        if (seen?.Fix is not { Restarts: true } fix || member.IsLearner || voters.Length == 1)
            return seen;
        // A member that is out of this machine's reach may well be running. One without an ID stands for an unknown number.
        string[] down = [.. voters.Where(static one => one is { Answers: false, IsOutOfReach: false }).Select(static one => one.Title)];
        bool keepsQuorum = voters.Length - down.Length - 1 > voters.Length / 2 || voters.Any(static one => one.Id == 0);
        return seen with
        {
            Fix = keepsQuorum ? fix with { Advice = $"{fix.Advice}; restart {Commands.InTurn}" }
                : down.Length == 0 ? fix with { Advice = $"{fix.Advice}; with two voters, each restart interrupts the service" }
                : new Fix(
                    $"first bring back {string.Join(", ", down)}, and check again: the fix restarts a member that the quorum needs"),
        };
    }
}
