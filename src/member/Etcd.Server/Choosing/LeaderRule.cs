using Etcd.Store.Membership;

namespace Etcd.Server.Choosing;

/// <summary>Why one member would lead better than another, the strongest reason first.</summary>
internal enum Advantage
{
    Reach,
    Health,
    Priority,
}

/// <summary>How well a voter would lead.</summary>
/// <param name="Reach">How many other members it has a link to.</param>
/// <param name="Link">The round trip to the farthest member of its nearest quorum.</param>
/// <param name="Delay">The longer of its own delay and the time in which a quorum responds to it.</param>
/// <param name="IsHealthy">Its delay is not much longer than the shortest.</param>
internal sealed record Standing(ulong Id, Fitness Fitness, int Reach, TimeSpan Link, TimeSpan Delay, bool IsHealthy)
{
    /// <returns>Null if this member would not lead better than the other.</returns>
    public Advantage? FindAdvantageOver(Standing other) =>
        Reach != other.Reach ? (Reach > other.Reach ? Advantage.Reach : null)
        : IsHealthy != other.IsHealthy ? (IsHealthy ? Advantage.Health : null)
        : Fitness.Priority > other.Fitness.Priority ? Advantage.Priority : null;
}

/// <summary>The rule that chooses the leader: who reaches the most members, who is healthy, who has the highest priority
/// (docs/adr/0076-one-rule-chooses-the-leader.md).</summary>
internal sealed class LeaderRule
{
    /// <summary>Equal disks differ by a factor of two, because an entry may wait for the sync before its own.</summary>
    private const int SickFactor = 3;

    private static readonly TimeSpan s_leastTolerance = TimeSpan.FromMilliseconds(50), s_never = TimeSpan.FromDays(1);

    private readonly ClusterView _cluster;
    private readonly IReadOnlyDictionary<ulong, Fitness> _reports;
    private readonly TimeSpan _electionTimeout;

    /// <param name="reports">Of the members that have responded.</param>
    public LeaderRule(ClusterView cluster, ulong leaderId, IReadOnlyDictionary<ulong, Fitness> reports, MemberOptions options)
    {
        (_cluster, _reports, _electionTimeout) = (cluster, reports, options.ElectionTimeout);
        Standing[] voters = [.. cluster.Voters.Where(voter => reports.ContainsKey(voter.Id)).Select(voter => Measure(voter.Id))];
        if (voters.FirstOrDefault(voter => voter.Id == leaderId) is { Fitness.IsThrottled: true } leader)
            voters = [.. voters.Select(voter => WithLoadOf(leader, voter))];
        TimeSpan best = voters.OrderByDescending(static voter => voter.Reach).ThenBy(static voter => voter.Delay)
            .Select(static voter => voter.Delay).FirstOrDefault();
        Ranking =
        [
            .. voters.Select(voter =>
                voter with { IsHealthy = voter.Delay <= SickFactor * best || voter.Delay <= best + Tolerance(options) })
                .OrderByDescending(static voter =>
                    (voter.Reach, voter.IsHealthy, voter.Fitness.Priority, voter.Fitness.IsReported, -voter.Delay)),
        ];
    }

    /// <summary>The voters that have responded, the best first.</summary>
    public IReadOnlyList<Standing> Ranking { get; }

    /// <summary>Those of them that are willing to lead and would win an election in time.</summary>
    public IEnumerable<Standing> Candidates => Ranking.Where(voter => voter.Fitness.MayLead && voter.Delay < _electionTimeout);

    /// <summary>Pairs of members that have both responded, and have no link to each other.</summary>
    public IEnumerable<(ulong One, ulong Other)> CutLinks =>
        from one in _reports.Keys.Order()
        from other in _reports.Keys.Order()
        where one < other && FindRoundTrip(one, other) is null
        select (one, other);

    /// <summary>A delay up to this never counts as sickness.</summary>
    public static TimeSpan Tolerance(MemberOptions options) =>
        options.HeartbeatInterval / 2 > s_leastTolerance ? options.HeartbeatInterval / 2 : s_leastTolerance;

    /// <summary>The leader's work moves with the leadership. A voter whose CPU limit is no higher would be throttled as much.</summary>
    private static Standing WithLoadOf(Standing leader, Standing voter) =>
        voter.Fitness.Millicores <= leader.Fitness.Millicores && voter.Delay < leader.Delay ? voter with { Delay = leader.Delay } : voter;

    private Standing Measure(ulong id)
    {
        Fitness own = _reports[id];
        int reach = _cluster.Members.Count(other => other.Id != id && FindRoundTrip(id, other.Id) is not null);
        TimeSpan link = FindQuorumTime(id, static _ => TimeSpan.Zero);
        // A member that is cut off from the leader makes no report, and may be just what another voter needs for its quorum.
        TimeSpan quorum = FindQuorumTime(id, other => _reports.GetValueOrDefault(other)?.OwnDelay ?? TimeSpan.Zero);
        return new Standing(id, own, reach, link, quorum > own.OwnDelay ? quorum : own.OwnDelay, IsHealthy: true);
    }

    /// <summary>Finds the time in which enough other voters respond to form a quorum with that one.</summary>
    private TimeSpan FindQuorumTime(ulong id, Func<ulong, TimeSpan> delayOf) => _cluster.Voters.Where(other => other.Id != id)
        .Select(other => (FindRoundTrip(id, other.Id) ?? s_never) + delayOf(other.Id))
        .Order().Take(_cluster.Quorum - 1).LastOrDefault();

    /// <summary>One direction is enough: raft's messages take any connection that is open. The shorter time has less noise in it.</summary>
    private TimeSpan? FindRoundTrip(ulong one, ulong other) => new[] { Reported(one, other), Reported(other, one) }.Min();

    private TimeSpan? Reported(ulong from, ulong to) =>
        _reports.TryGetValue(from, out Fitness? report) && report.RoundTrips.TryGetValue(to, out TimeSpan time) ? time : null;
}
