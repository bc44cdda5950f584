using Etcd.Store.Membership;

namespace Etcd.Server.Autopilot;

/// <summary>Decides, round by round, which learner to promote and which dead member to remove
/// (docs/adr/0056-autopilot-and-recover.md). It has no clock and changes nothing. Not thread-safe.</summary>
/// <remarks>Only time that this leader has watched in its term counts. A new leader starts from zero, and a round counts for at most
/// two intervals, however long the process or its machine was paused.</remarks>
/// <param name="interval">Between two rounds.</param>
internal sealed class AutopilotRules(AutopilotOptions options, TimeSpan interval)
{
    public const int FewestVoters = 3;

    private static readonly TimeSpan s_longestPauseBetweenRemovals = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ulong, History> _members = [];
    private Observation? _before;
    private TimeSpan _sinceChange;

    /// <returns>At most one change of membership; otherwise a reason for each member that waits for one.</returns>
    public IReadOnlyList<Decision> Decide(Observation now)
    {
        Follow(now);
        Decision[] decisions = [.. now.Members.Select(member => Decide(member, now)).OfType<Decision>()];
        // Promotions first: one more voter may be what allows a removal.
        Decision[] changes = [.. decisions.Where(static each => each.Kind is DecisionKind.Promote or DecisionKind.Remove)];
        return changes.Length > 0 ? [changes.MinBy(static each => each.Kind)] : decisions;
    }

    /// <summary>The member has shown in some other way that it runs.</summary>
    public void NoteAlive(ulong memberId) => _members[memberId].Silent = TimeSpan.Zero;

    private void Follow(Observation now)
    {
        Observation? before = _before?.Term == now.Term ? _before : null;
        bool hasWatched = before is not null && now.Elapsed >= TimeSpan.Zero && now.Elapsed <= 2 * interval;
        TimeSpan watched = hasWatched ? now.Elapsed : TimeSpan.Zero;
        _sinceChange = before is not null && Roles(before).SequenceEqual(Roles(now)) ? _sinceChange + watched : TimeSpan.Zero;
        foreach (ulong gone in _members.Keys.Where(id => before is null || now.Members.All(member => member.Id != id)).ToArray())
            _members.Remove(gone);
        foreach (ObservedMember member in now.Members)
        {
            if (!_members.TryGetValue(member.Id, out History? history))
                _members[member.Id] = history = new History();
            bool wasHealthy = history.Problem is null;
            history.Problem = ProblemOf(member, before?.CommittedIndex ?? now.CommittedIndex);
            history.Healthy = hasWatched && wasHealthy && history.Problem is null ? history.Healthy + watched : TimeSpan.Zero;
            history.Silent = member.Responded || member.IsConnected || member.ReceivesSnapshot ? TimeSpan.Zero : history.Silent + watched;
        }
        _before = now;
    }

    private static IEnumerable<(ulong, bool)> Roles(Observation seen) => seen.Members.Select(static each => (each.Id, each.IsLearner));

    /// <param name="committedBefore">A member that has this is less than a round behind, whatever the rate of writes.</param>
    private static string? ProblemOf(ObservedMember member, ulong committedBefore) => member switch
    {
        { ReceivesSnapshot: true } => "it is receiving a snapshot",
        { Responded: false } => "it does not respond",
        _ when member.MatchIndex < committedBefore => "it has not caught up",
        { HasPublished: false } => "it does not serve clients yet",
        { HasCorruptAlarm: true } => "it has a CORRUPT alarm",
        _ => null,
    };

    private Decision? Decide(ObservedMember member, Observation now)
    {
        History history = _members[member.Id];
        if (options.RemovesDeadAfter > TimeSpan.Zero && history.Silent >= options.RemovesDeadAfter)
        {
            return ObstacleToRemoval(member, now) is { } obstacle
                ? new Decision(DecisionKind.KeepDead, member.Id, obstacle)
                : new Decision(DecisionKind.Remove, member.Id);
        }
        if (!options.PromotesLearners || !member.IsLearner)
            return null;
        string? reason = history.Problem ?? (IsStable(member) ? ObstacleToChanges(now) : "it has not been healthy for long enough");
        return reason is null ? new Decision(DecisionKind.Promote, member.Id) : new Decision(DecisionKind.KeepLearner, member.Id, reason);
    }

    private string? ObstacleToRemoval(ObservedMember member, Observation now)
    {
        if (!member.IsLearner && now.Members.Count(static each => !each.IsLearner) <= FewestVoters)
            return $"fewer than {FewestVoters} voters would be left; add a member first";
        TimeSpan pause =
            options.RemovesDeadAfter < s_longestPauseBetweenRemovals ? options.RemovesDeadAfter : s_longestPauseBetweenRemovals;
        return ObstacleToChanges(now) ?? (_sinceChange < pause ? "the membership has just changed" : null);
    }

    // A stable quorum of these voters is also one without a dead voter, and one with a stable learner.
    private string? ObstacleToChanges(Observation now)
    {
        ObservedMember[] voters = [.. now.Members.Where(static member => !member.IsLearner)];
        return voters.Count(IsStable) >= ClusterView.QuorumOf(voters.Length) ? null : "too few voters are healthy";
    }

    private bool IsStable(ObservedMember member) =>
        _members[member.Id] is { Problem: null } history && history.Healthy >= options.StableAfter;

    private sealed class History
    {
        /// <summary>Why it was not healthy in the last round; null if it was.</summary>
        public string? Problem { get; set; } = "it is new";

        public TimeSpan Healthy { get; set; }

        public TimeSpan Silent { get; set; }
    }
}
