using Etcd.Server.Capabilities;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Repairing;

/// <summary>Whether a member may replace its database, and by whose: only while a quorum of the others is healthy, and one at a
/// time.</summary>
/// <param name="Source">Null if it may not.</param>
/// <param name="Obstacle">Why not.</param>
/// <param name="IsFinal">Waiting does not help.</param>
internal sealed record RepairPlan(StoredMember? Source, string Obstacle = "", bool IsFinal = false)
{
    /// <summary>Asks the other members how they are.</summary>
    /// <inheritdoc cref="Decide"/>
    public static async Task<RepairPlan> MakeAsync(
        ulong ownId, IReadOnlyList<StoredMember> members, bool isRunning, PeerQuestions questions, TimeSpan limit,
        CancellationToken cancellationToken)
    {
        StoredMember[] others = [.. members.Where(member => member.Id != ownId)];
        PeerHealth?[] health = await Task.WhenAll(others.Select(member =>
            questions.AskAsync("the condition", member.Id, member.PeerUrls, limit, AskAsync, cancellationToken)));
        return Decide(ownId, ClusterView.QuorumOf(members), [.. others.Zip(health)], isRunning);
    }

    /// <returns>The first that responds, and knows of no damage of its own; null if none does.</returns>
    public static async Task<StoredMember?> FindUndamagedAsync(
        IEnumerable<StoredMember> candidates, PeerQuestions questions, TimeSpan limit, CancellationToken cancellationToken)
    {
        foreach (StoredMember member in candidates)
        {
            if (await questions.AskAsync("the condition", member.Id, member.PeerUrls, limit, AskAsync, cancellationToken)
                is { Condition: not DatabaseCondition.Damaged })
            {
                return member;
            }
        }
        return null;
    }

    /// <param name="others">With null for those that do not respond, or have no quorum.</param>
    /// <param name="isRunning">The member still votes, so it lets a damaged member with a lower id go first.</param>
    public static RepairPlan Decide(
        ulong ownId, int quorum, IReadOnlyList<(StoredMember Member, PeerHealth? Health)> others, bool isRunning)
    {
        (StoredMember Member, PeerHealth? Health)[] voters = [.. others.Where(static other => !other.Member.IsLearner)];
        if (voters.Length < quorum)
            return new RepairPlan(null, "the other voters are too few to confirm a database", IsFinal: true);
        if (voters.All(static voter => voter.Health is { Condition: null }))
            return new RepairPlan(null, "no other voter runs a program that can send its database for a repair", IsFinal: true);
        string[] unfit = [.. voters.Where(static voter => voter.Health is null or { Condition: DatabaseCondition.Damaged })
            .Select(static voter =>
                $"{voter.Member.Name} {(voter.Health is null ? "does not respond or has no leader" : "is damaged, too")}")];
        if (voters.Length - unfit.Length < quorum)
            return new RepairPlan(null, $"the other members are not a healthy quorum: {string.Join("; ", unfit)}");
        if (others.Any(other => other.Health?.Condition is var condition
            && (condition == DatabaseCondition.Sending
                || (isRunning && condition == DatabaseCondition.Damaged && other.Member.Id < ownId))))
            return new RepairPlan(null, "another member is being repaired");
        // Everybody chooses the same source, which serves one at a time.
        StoredMember? source = voters.Where(static voter => voter.Health?.Condition == DatabaseCondition.Sound)
            .Select(static voter => voter.Member).MinBy(static member => member.Id);
        if (source is null && voters.Any(static voter => voter.Health?.Condition == DatabaseCondition.Withheld))
        {
            return new RepairPlan(
                null,
                "the other members do not send their database to a peer that they cannot verify; "
                    + "a repair needs https peer URLs and --peer-trusted-ca-file on every member",
                IsFinal: true);
        }
        return new RepairPlan(source, source is null ? "no healthy voter runs a program that can send its database for a repair" : "");
    }

    private static async Task<PeerHealth> AskAsync(IPeerCalls calls, string url, CancellationToken cancellationToken) =>
        new(Feature.Repair.IsSupportedBy(await calls.VersionAsync(url, cancellationToken))
            ? await calls.ConditionAsync(url, cancellationToken)
            : null);
}

/// <param name="Condition">Null from a program that knows no repairs.</param>
internal sealed record PeerHealth(DatabaseCondition? Condition);
