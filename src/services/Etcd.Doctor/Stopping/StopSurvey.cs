using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Stopping;

/// <summary>Asks a running cluster whether some of its members may stop. Works with Go's members, too.</summary>
/// <param name="findMembers">Looks at all members, as <see cref="ClusterSurvey.FindMembersAsync"/> does.</param>
/// <param name="limit">For the call that needs a quorum.</param>
public sealed class StopSurvey(EtcdClient client, Func<Task<ClusterFacts>> findMembers, TimeSpan limit, TimeProvider clock)
{
    /// <summary>A member judges its disk by so many writes.</summary>
    private const int MostProbes = 10;

    private static readonly TimeSpan s_timeToCatchUp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The facts and the index on which the last verdict rests.</summary>
    private (ClusterFacts Facts, ulong Index)? _judged;

    /// <summary>Whether members that may stop count as stopped for other callers, until they have restarted.</summary>
    public bool Reserves { get; init; }

    /// <param name="select">Finds the ids of the members that would stop, among those that the cluster lists.</param>
    public async Task<StopVerdict> AskAsync(Func<ClusterFacts, IReadOnlyCollection<ulong>> select, CancellationToken cancellationToken)
    {
        StopVerdict verdict = await ProbeAsync(select, cancellationToken);
        // In an idle cluster nobody else gives a disk that has become slow the writes that would show it.
        for (int probes = 1; verdict.DoubtsDisk && probes < MostProbes; probes++)
            verdict = await ProbeAsync(select, cancellationToken);
        return verdict.IsOk && Reserves && _judged is var (facts, index)
            ? await new StopReservations(client, clock).ReserveAsync(verdict, facts, select(facts), index, cancellationToken)
            : verdict;
    }

    /// <summary>Writes one entry, and judges the members when they have had time to save it.</summary>
    private async Task<StopVerdict> ProbeAsync(Func<ClusterFacts, IReadOnlyCollection<ulong>> select, CancellationToken cancellationToken)
    {
        // Listing alarms writes an entry to the log. So even in an idle cluster, a member with a stalled disk or a cut link falls behind.
        (AlarmResponse? alarms, string? failure) = await ListAlarmsAsync(cancellationToken);
        ClusterFacts facts = await findMembers();
        if (facts.Members.All(static member => member.PeerUrls.Count == 0))
        {
            // With authentication on, the list takes a login, and a login takes a quorum.
            if (facts.Answering.Any() && facts.Answering.All(static member => member is { LeaderId: 0, Term: > 0 }))
                return new StopVerdict(false, "the cluster has no leader");
            if (facts.Answering.Any() && facts.Answering.All(static member => member.IsLearner))
                return new StopVerdict(false, "a learner does not list the members; add a voter to --endpoints");
            string cause = facts.Refusal ?? facts.Members.Select(static member => member.Problem).FirstOrDefault() ?? "no response";
            return new StopVerdict(false, $"the member list cannot be read: {cause}");
        }
        IReadOnlyCollection<ulong> stopping = select(facts);
        ulong index = facts.Answering.Select(static member => member.CommittedIndex).DefaultIfEmpty().Max();
        long started = clock.GetTimestamp();
        while (true)
        {
            _judged = (facts = facts with { Alarms = alarms is null ? [] : [.. alarms.Alarms] }, index);
            var verdict = StopVerdict.Of(facts, stopping, index);
            if (alarms is null)
                return verdict.IsOk ? new StopVerdict(false, $"the cluster did not confirm that it has a quorum: {failure}") : verdict;
            if (verdict.IsOk && alarms.Alarms.All(static alarm => alarm.Alarm != AlarmType.Corrupt) && await HaveDifferentDataAsync(facts))
                return new StopVerdict(false, "the members have different data, and one that stops may not start again; run doctor");
            if (!verdict.MayChange || clock.GetElapsedTime(started) >= s_timeToCatchUp)
                return verdict;
            await Task.Delay(s_pause, clock, cancellationToken);
            facts = await findMembers();
        }
    }

    private async Task<bool> HaveDifferentDataAsync(ClusterFacts first) =>
        Revisions.MayDiffer(first, first) && await findMembers() is var second
        && Revisions.MayDiffer(first, second) && Revisions.Differ(first, second, await findMembers());

    private async Task<(AlarmResponse? Alarms, string? Failure)> ListAlarmsAsync(CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(limit);
        try
        {
            return (await client.Maintenance.AlarmListAsync(patience.Token), null);
        }
        catch (EtcdClientException rejected)
        {
            return (null, rejected.Cause);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, $"no response within {limit.TotalSeconds:0} s");
        }
    }
}
