using Etcd.Foundation.Health;
using Etcd.Server.Loop;
using Etcd.Store.Membership;

namespace Etcd.Server.Choosing;

/// <summary>Reports the slow parts that clients do not notice, because each is still a loss of redundancy. Thread-safe.</summary>
/// <remarks>Every member reports its own disk and CPU. Only the leader's survey shows the links.</remarks>
internal sealed class FitnessHealth(Cluster cluster, RaftView view, Vitals vitals, MemberOptions options, TimeProvider clock)
{
    private const string ShortOfCpu = "is short of CPU";

    /// <summary>A link is reported when every survey of this time has found it so.</summary>
    private static readonly TimeSpan s_linkEvidence = TimeSpan.FromSeconds(4);

    private volatile LinkProblems _links = new(0, []);

    public void Declare(HealthChecks checks)
    {
        checks.Add("disk-delay", HealthRisk.Service, FindSlowDisk);
        checks.Add("cpu-delay", HealthRisk.Service, FindStarvedCpu);
        checks.Add("link", HealthRisk.Service, FindBadLinks);
    }

    /// <summary>Takes the result of a survey in that term.</summary>
    /// <returns>Whether it shows a bad link.</returns>
    public bool Note(LeaderRule rule, ulong term)
    {
        LinkProblems known = _links.Term == term ? _links : new(term, []);
        long now = clock.GetTimestamp();
        HealthProblem[] found = [.. rule.CutLinks.Select(DescribeCut), .. rule.Ranking.Where(IsTooFar).Select(DescribeDistance)];
        _links = new(term, [.. found.Select(problem => (problem, known.FindSince(problem.Summary) ?? now))]);
        return found.Length > 0;
    }

    private static string Milliseconds(TimeSpan time) => $"{time.TotalMilliseconds:0} ms";

    private IEnumerable<HealthProblem> FindSlowDisk()
    {
        if (vitals.LastingDisk is var delay && delay <= 2 * LeaderRule.Tolerance(options))
            yield break;
        if (vitals.MeasureCpuLimit().IsThrottled)
            yield break;
        yield return new HealthProblem(Severity.Warning, "has a slow disk")
        {
            Cause = $"a write waits {Milliseconds(delay)} for it",
            Delay = delay,
            Fix = "find what else uses the disk of its data directory or its --wal-dir, or move that directory to a faster one",
        };
    }

    private IEnumerable<HealthProblem> FindStarvedCpu()
    {
        (TimeSpan pause, TimeSpan disk, TimeSpan tolerance) = (vitals.LastingPause, vitals.LastingDisk, LeaderRule.Tolerance(options));
        TimeSpan delay = pause > disk ? pause : disk;
        if (vitals.MeasureCpuLimit() is (var millicores, IsThrottled: true) && delay > tolerance)
        {
            yield return new HealthProblem(Severity.Warning, ShortOfCpu)
            {
                Cause = $"it is throttled at its CPU limit of {millicores}m, which delays a write by {Milliseconds(delay)}",
                Delay = delay,
                Fix = "raise or remove the CPU limit of its container or service",
            };
        }
        else if (pause > 3 * tolerance)
        {
            yield return new HealthProblem(Severity.Warning, ShortOfCpu)
            {
                Cause = $"its process stands still for {Milliseconds(pause)} about once a second or more often",
                Delay = pause,
                Fix = "raise its CPU limit, or move other work off its machine",
            };
        }
    }

    private IEnumerable<HealthProblem> FindBadLinks() => _links is var links && view.IsLeader && links.Term == view.Term
        ? links.All.Where(link => clock.GetElapsedTime(link.Since) >= s_linkEvidence).Select(static link => link.Problem)
        : [];

    /// <summary>A negative priority says that the operator knows of the distance.</summary>
    private bool IsTooFar(Standing voter) =>
        !voter.IsHealthy && voter.Link > LeaderRule.Tolerance(options) && voter.Link < options.ElectionTimeout
        && voter.Link > 2 * voter.Fitness.OwnDelay && voter.Fitness.Priority >= 0;

    private HealthProblem DescribeDistance(Standing voter) => new(Severity.Warning, $"sees slow links to {NameOf(voter.Id)}")
    {
        Cause = $"a round trip from there to a quorum takes {Milliseconds(voter.Link)}",
        Delay = voter.Link,
        Fix = "check the network of that member; if it is meant to be so far away, start it with --leader-priority=-1",
    };

    private HealthProblem DescribeCut((ulong One, ulong Other) link) =>
        new(Severity.Warning, $"sees no link between {NameOf(link.One)} and {NameOf(link.Other)}")
        {
            Fix = "check the firewalls and routes between the peer URLs of these two",
        };

    private string NameOf(ulong id) => cluster.Current.Find(id) is { Name.Length: > 0 } member ? member.Name : $"{id:x}";

    private sealed record LinkProblems(ulong Term, (HealthProblem Problem, long Since)[] All)
    {
        public long? FindSince(string summary) =>
            All.Where(link => link.Problem.Summary == summary).Select(static link => (long?)link.Since).FirstOrDefault();
    }
}
