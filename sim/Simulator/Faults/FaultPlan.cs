using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Faults;

/// <summary>Draws what goes wrong in a run, as a few series that overlap.</summary>
/// <remarks>Each series has its own few kinds, pace and durations. With all kinds in every run, frequent crashes would keep the members
/// from ever reaching the states that other faults need.</remarks>
internal static class FaultPlan
{
    /// <summary>Each series has its own numbers, so that a fault keeps its number in a shorter run.</summary>
    private const int NumbersPerSeries = 1000;

    private static readonly FaultKind[] s_damage = [FaultKind.FlippedBit, FaultKind.ZeroedPage, FaultKind.LostPage, FaultKind.LostFile];

    private static readonly FaultKind[] s_crashes =
        [FaultKind.PowerCutInDiskOperation, FaultKind.PowerCutInDiskOperation, FaultKind.KillInDiskOperation, FaultKind.PowerCut];

    private static readonly FaultKind[] s_all = [.. Enum.GetValues<FaultKind>().Except([.. s_damage, FaultKind.MissedRights])];

    private static readonly TimeSpan s_timeToFallBehind = TimeSpan.FromSeconds(2);

    public static IReadOnlyList<PlannedFault> Draw(RunPlan plan)
    {
        var chance = SimRandom.For(plan.Seed, "faults");
        List<FaultKind[]> series = [];
        for (int left = chance.Between(1, 4); left > 0; left--)
            series.Add([.. Enumerable.Range(0, chance.Between(1, 7)).Select(_ => chance.Pick(s_all))]);
        if (chance.Chance(5000))
            series.Add(s_crashes);
        if (plan.DamagesFiles)
            series.Add(s_damage);
        // Members are added only after five healthy seconds, so a cluster that has faults from its start seldom reaches its size.
        var first = TimeSpan.FromSeconds(plan.Grows && chance.Chance(5000) ? 18 : 0);
        if (chance.Chance(2500))
            series.AddRange([[FaultKind.MoveLeader], [FaultKind.MoveLeader], [FaultKind.MoveLeader, FaultKind.LostAppends]]);
        if (chance.Chance(2500))
            series.Add([FaultKind.Resize, FaultKind.SpareLearners, FaultKind.SpareLearners, FaultKind.Replacement]);
        if (plan is { ChangesUsers: true, Members: >= 3 } && chance.Chance(5000))
            series.Add([FaultKind.MissedRights]);
        return [.. series.SelectMany((kinds, number) => DrawSeries(plan, number, kinds)).Where(fault => fault.At >= first)];
    }

    private static IEnumerable<PlannedFault> DrawSeries(RunPlan plan, int series, FaultKind[] kinds)
    {
        var chance = SimRandom.For(plan.Seed, $"series {series}");
        (TimeSpan longestGap, TimeSpan longest) = (chance.Milliseconds(2000, 15_000), chance.Milliseconds(1000, 7900));
        (int atLeader, int atRareEvents) = (chance.Below(8000), chance.Below(10_000));
        int number = series * NumbersPerSeries;
        for (TimeSpan at = chance.Milliseconds(100, 6000); at < plan.Load; at += chance.Between(longestGap / 20, longestGap))
        {
            TimeSpan lasts = chance.Between(TimeSpan.FromMilliseconds(50), longest);
            FaultKind kind = chance.Pick(kinds);
            lasts += kind == FaultKind.MissedRights ? s_timeToFallBehind : TimeSpan.Zero;
            yield return new PlannedFault(number++, at, kind, chance.Below(60), chance.Chance(atLeader), lasts, chance.Next())
            {
                AwaitsRareEvent = chance.Chance(atRareEvents),
            };
        }
    }
}
