using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Faults;

/// <summary>A member loses its disk at the worst moment: it was part of the quorum for writes that one member lacks, and one that has them is
/// down.</summary>
/// <remarks><code>
/// cut one member off ── writes go on ── wipe the target, kill another, mend those links ── that one returns ── replace the target
/// </code></remarks>
internal sealed class DiskWipe(World world, SimMember target, SimRandom chance)
{
    private static readonly TimeSpan s_lag = TimeSpan.FromSeconds(3);

    /// <param name="down">How long the member with the writes is down.</param>
    public void Begin(TimeSpan down)
    {
        if (!world.CanLoseADisk(target))
            return;
        SimMember lagging = chance.Pick([.. world.Members.Where(member => member != target)]);
        SimMember holder = chance.Pick([.. world.Members.Where(member => member != target && member != lagging)]);
        foreach (SimMember other in world.Members.Where(member => member != lagging))
        {
            Cut(lagging, other);
            Cut(other, lagging);
        }
        world.At(world.Scheduler.Now + s_lag, "disk wiped", () => Wipe(lagging, holder, down));
    }

    private void Cut(SimMember from, SimMember to)
    {
        world.Network.Cut(from, to);
        world.At(world.Scheduler.Now + s_lag, "the link works again", () => world.Network.Mend(from, to));
    }

    private void Wipe(SimMember lagging, SimMember holder, TimeSpan down)
    {
        if (!world.CanLoseADisk(target))
            return;
        target.Wipe();
        // As docs/operate/members.md advises: flags that name only the first member cannot tell a lost disk from a first start.
        target.Options.JoinExisting |= target.Options.InitialCluster == World.InitialCluster(1);
        target.Boot(TimeSpan.FromMilliseconds(10));
        // Nobody is there to tell the target at its start that it has run before.
        lagging.Kill();
        lagging.Boot(TimeSpan.FromMilliseconds(300));
        holder.Kill();
        holder.Boot(down);
        // A managed member replaces itself.
        if (target.Managed is null)
            world.At(world.Scheduler.Now + down + s_lag, "replace the wiped member", () => world.Replacer.Replace(target));
    }
}
