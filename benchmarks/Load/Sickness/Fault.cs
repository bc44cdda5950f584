using Etcd.TestKit.Disks;

namespace Etcd.Benchmarks.Load.Sickness;

/// <summary>What a fault acts on. <see cref="SickCluster.Heal"/> undoes it after <paramref name="Ending"/> is cancelled.</summary>
internal sealed record Victim(SickCluster Cluster, int Sick, int Leader, CancellationToken Ending);

/// <summary>One way in which a member is slow but alive, and what its clients may notice.</summary>
/// <param name="SickExtraMs">By how much a median at the sick member may exceed a normal one.</param>
/// <param name="OthersExtraMs">The same for the other members.</param>
internal sealed record Fault(string Name, Func<Victim, Task> RunAsync, double SickExtraMs = 0, double OthersExtraMs = 0)
{
    private const double Unlimited = double.PositiveInfinity, RoundTripMs = 80;

    public static IReadOnlyList<Fault> All { get; } =
    [
        new("none", static _ => Task.CompletedTask),
        new("follower-disk-200ms", static victim => DelaySyncs(victim, TimeSpan.FromMilliseconds(200))),
        new("leader-disk-200ms", static victim => DelaySyncs(victim, TimeSpan.FromMilliseconds(200))),
        new("follower-disk-hangs", static victim => DelaySyncs(victim, SyncDelayer.Forever)),
        new("leader-disk-hangs", static victim => DelaySyncs(victim, SyncDelayer.Forever)),
        // The relay's timers add a few milliseconds in each direction.
        new("leader-far", static victim => DelayLinks(victim, RoundTripMs / 2), SickExtraMs: RoundTripMs * 1.1),
        new("leader-starved", StarveAsync, SickExtraMs: Unlimited),
        new("follower-cut-from-leader", Cut, SickExtraMs: Unlimited, OthersExtraMs: Unlimited),
        new("follower-resets", ResetAsync, SickExtraMs: Unlimited),
    ];

    public bool StrikesLeader => Name.StartsWith("leader", StringComparison.Ordinal);

    private static Task DelaySyncs(Victim victim, TimeSpan delay)
    {
        victim.Cluster.Disks[victim.Sick].Delay(delay);
        return Task.CompletedTask;
    }

    private static Task DelayLinks(Victim victim, double milliseconds)
    {
        victim.Cluster.Relay.DelayMs = link => link.Has(victim.Sick) ? milliseconds : 0;
        return Task.CompletedTask;
    }

    private static Task Cut(Victim victim)
    {
        victim.Cluster.Relay.DelayMs = link => link.Has(victim.Sick) && link.Has(victim.Leader) ? Unlimited : 0;
        return Task.CompletedTask;
    }

    private static async Task StarveAsync(Victim victim)
    {
        while (!victim.Ending.IsCancellationRequested)
        {
            victim.Cluster.Freeze(victim.Sick);
            await Task.Delay(300, CancellationToken.None);
            victim.Cluster.Thaw(victim.Sick);
            await Task.Delay(100, CancellationToken.None);
        }
    }

    /// <summary>The delay keeps messages in flight for a reset to lose. The odd period keeps resets out of step with the load.</summary>
    private static async Task ResetAsync(Victim victim)
    {
        await DelayLinks(victim, 5);
        while (!victim.Ending.IsCancellationRequested)
        {
            victim.Cluster.Relay.Reset(victim.Sick);
            await Task.Delay(517, CancellationToken.None);
        }
    }
}
