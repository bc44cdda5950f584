using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Foundation.Health;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Stopping;

/// <summary>Whether a cluster keeps a healthy quorum without some of its members, and whether those could start again.</summary>
/// <param name="Reason">One line, for either answer.</param>
public sealed record StopVerdict(bool IsOk, string Reason)
{
    private const double SlowSaveSeconds = 0.1;

    /// <summary>The last write of a remaining voter was slow, but that voter has not seen enough writes to report its disk.</summary>
    internal bool DoubtsDisk { get; private init; }

    /// <summary>A member that is behind may catch up, and an election may end: a second look can give another answer.</summary>
    internal bool MayChange { get; private init; }

    /// <param name="stopping">Ids of the members that would stop. They need not respond.</param>
    /// <param name="index">An entry that was committed a moment ago. A member that has applied and saved it has caught up.</param>
    public static StopVerdict Of(ClusterFacts facts, IReadOnlyCollection<ulong> stopping, ulong index)
    {
        StopVerdict quorum = OfQuorum(facts, stopping, index);
        if (!quorum.IsOk)
            return quorum;
        MemberFacts[] running = [.. facts.Answering.Where(member => stopping.Contains(member.Id))];
        string[] obstacles =
        [
            .. running.SelectMany(static member => RestartProblems(member, isFatal: true)),
            .. running.Where(static member => member.WhyUnseen == MemberCall.NeedsRoot)
                .Select(static member => $"{member.Title} tells only root whether it could start again; ask as root"),
        ];
        if (obstacles.Length > 0)
            return new(false, string.Join("; ", obstacles));
        string[] remarks =
        [
            .. running.SelectMany(static member => RestartProblems(member, isFatal: false)),
            .. facts.Answering.Except(running).SelectMany(static member => RestartProblems(member, isFatal: true)),
            .. facts.Members.Where(member => stopping.Contains(member.Id) && !(member.Answers && member.ReportsHealth))
                .Select(static member => $"whether {member.Title} could start again was not checked"),
        ];
        return new(true, string.Join("; ", [quorum.Reason, .. remarks]))
        {
            DoubtsDisk = facts.Voters.Except(running)
                .Any(static voter => voter.Metrics.Sum("etcd_disk_last_save_seconds") > SlowSaveSeconds && SlownessOf(voter) is null),
        };
    }

    private static IEnumerable<string> RestartProblems(MemberFacts member, bool isFatal) => member.Problems
        .Where(reported => reported.Risk == HealthRisk.Restart && isFatal == (reported.Problem.Level != Severity.Warning))
        .Select(reported => $"{member.Title} {reported.Problem.Summary}");

    internal static StopVerdict OfQuorum(ClusterFacts facts, IReadOnlyCollection<ulong> stopping, ulong index)
    {
        MemberFacts[] voters = [.. facts.Voters.Where(static voter => voter.Id != 0)];
        MemberFacts[] left = [.. voters.Where(voter => !stopping.Contains(voter.Id))];
        int needed = (voters.Length / 2) + 1;
        if (left.Length < needed)
            return new(false, $"{left.Length} of {voters.Length} voters would be left, and a quorum is {needed}");

        // A slow voter cannot replace a quick one. If those that stop are slow too, or down, the cluster loses no speed.
        bool losesQuickVoter = voters.Except(left).Any(static voter => voter.Answers && SlownessOf(voter) is null);
        (MemberFacts Voter, string? Problem)[] judged =
            [.. left.Select(voter => (voter, ProblemOf(voter, facts, index) ?? (losesQuickVoter ? SlownessOf(voter) : null)))];
        MemberFacts[] healthy = [.. judged.Where(static each => each.Problem is null).Select(static each => each.Voter)];
        string count = $"{healthy.Length} of {voters.Length} voters would be left healthy, and a quorum is {needed}";
        if (healthy.Length < needed)
        {
            IEnumerable<string> problems =
                judged.Where(static each => each.Problem is not null).Select(static each => $"{each.Voter.Title} {each.Problem}");
            // Under writes, a first look finds every member behind, also where another reason decides.
            bool mayChange = left.Count(static voter => voter.Answers) >= needed
                || left.Any(voter => voter.Answers && LagOf(voter, index) is not null);
            return new(false, $"{count}: {string.Join("; ", problems)}") { MayChange = mayChange };
        }
        if (facts.Leader is not { } leader || !stopping.Contains(leader.Id))
            return new(true, count);
        return healthy.Any(candidate => healthy.Count(voter => Reaches(candidate, voter)) >= needed)
            ? new(true, $"{count}; {leader.Title} is the leader, so another will be elected")
            : new(false, $"{leader.Title} is the leader, and the other voters are not connected to each other") { MayChange = true };
    }

    private static string? ProblemOf(MemberFacts voter, ClusterFacts facts, ulong index) => voter switch
    {
        { HasStarted: false } => "has never started",
        { IsOutOfReach: true } => voter.Problem,
        { Answers: false } => $"does not respond ({voter.Problem})",
        { HasNoData: true } => "is still starting",
        { AppliedIndex: 0 } => "does not report its state to this user",
        _ when facts.Alarms.Any(alarm => alarm.Alarm == AlarmType.Corrupt && alarm.MemberID == voter.Id) => "has a CORRUPT alarm",
        { LeaderId: 0 } => "has no leader",
        _ when voter.LeaderId != facts.Leader?.Id => "follows another leader",
        _ when LagOf(voter, index) is { } lag => $"is behind: {lag}",
        // It may get every entry, while its acknowledgements are lost.
        _ when facts.Leader!.HasLost(voter.Id) => "cannot be reached by the leader at its peer URL",
        // An alarm holds for the whole cluster, whichever members run.
        _ => voter.Problems.FirstOrDefault(static reported =>
            reported is { Risk: HealthRisk.Service, Problem.Level: Severity.Error, Check: not "alarms" })?.Problem.Summary,
    };

    private static string? LagOf(MemberFacts voter, ulong index) => voter.Metrics.All("etcd_disk_saved_index") switch
    {
        _ when voter.AppliedIndex < index => $"it has applied entry {voter.AppliedIndex} of {index}",
        [var saved] when saved.Value < index => $"its disk has entry {saved.Value:0} of {index}",
        _ => null,
    };

    private static string? SlownessOf(MemberFacts voter) =>
        voter.Problems.FirstOrDefault(static reported => reported.Check is "disk-delay" or "cpu-delay")?.Problem.Summary;

    /// <summary>A member that does not serve its metrics at its client URL gets the benefit of the doubt.</summary>
    private static bool Reaches(MemberFacts from, MemberFacts to) =>
        from.Id == to.Id || from.Connections.Count == 0 || from.IsConnectedTo(to.Id);
}
