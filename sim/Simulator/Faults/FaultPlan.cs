using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Faults;

/// <summary>Draws what goes wrong in a run. Each seed uses only some kinds of faults, so that rare combinations come up, too.</summary>
internal static class FaultPlan
{
    private static readonly TimeSpan s_quietStart = TimeSpan.FromSeconds(3);

    public static IReadOnlyList<PlannedFault> Draw(ulong seed, int members, TimeSpan load)
    {
        List<PlannedFault> faults = DrawTrouble(seed, members, load);
        if (members < 3 || seed % 4 != 2)
            return faults;
        // Many, because each waits until the one before is repaired and all members are up.
        var chance = SimRandom.For(seed, "damage");
        for (TimeSpan at = s_quietStart; at < load; at += chance.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2)))
        {
            var kind = (FaultKind)chance.Between((int)FaultKind.FlippedBit, (int)FaultKind.LostFile + 1);
            faults.Add(new PlannedFault(faults.Count, at, kind, chance.Below(members), chance.Chance(3000), TimeSpan.Zero, chance.Next()));
        }
        return faults;
    }

    private static List<PlannedFault> DrawTrouble(ulong seed, int members, TimeSpan load)
    {
        var chance = SimRandom.For(seed, "faults");
        FaultKind[] kinds =
            [.. Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.FlippedBit && Fits(kind, members) && chance.Chance(5000))];
        if (kinds.Length == 0)
            return [];
        var averageGap = TimeSpan.FromSeconds(chance.Between(1, 8));
        List<PlannedFault> faults = [];
        for (TimeSpan at = s_quietStart; at < load; at += chance.Between(averageGap / 4, averageGap * 2))
        {
            faults.Add(new PlannedFault(
                faults.Count,
                at,
                chance.Pick(kinds),
                chance.Below(members),
                chance.Chance(3000),
                chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(6)),
                chance.Next()));
        }
        return faults;
    }

    private static bool Fits(FaultKind kind, int members) => members > 1 || !NeedsOthers(kind);

    private static bool NeedsOthers(FaultKind kind) => kind > FaultKind.ClockJump;
}
