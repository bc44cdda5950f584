using Etcd.Protocol.Errors;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Disks;

namespace Etcd.Simulation.Faults;

/// <summary>Makes the planned faults happen.</summary>
internal sealed class FaultInjector(World world)
{
    private readonly SortedDictionary<FaultKind, int> _injected = [];

    public IReadOnlyDictionary<FaultKind, int> Injected => _injected;

    public void Plan()
    {
        foreach (PlannedFault fault in world.Plan.Faults)
            world.At(world.Scheduler.Now + fault.At, $"fault {fault.Number}: {fault.Kind}", () => Inject(fault));
    }

    private void Inject(PlannedFault fault)
    {
        if (world.LoadIsOver)
            return;
        SimMember target = fault.HitsLeader && world.Leader is { } leader ? leader : world.Members[fault.Member % world.Members.Count];
        var chance = new SimRandom(fault.Seed);
        bool isDamage = fault.Kind is >= FaultKind.FlippedBit and <= FaultKind.LostFile;
        if (isDamage && !new FileDamage(world, target, fault.Kind, chance).TryBegin())
            return;
        world.Scheduler.Trace.Event(world.Scheduler.Now, target.Name, fault.Kind.ToString());
        _injected[fault.Kind] = _injected.GetValueOrDefault(fault.Kind) + 1;
        switch (fault.Kind)
        {
            case FaultKind.PowerCut:
                target.CutPower();
                target.Boot(fault.Lasts);
                break;
            case FaultKind.PowerCutInDiskOperation:
                target.FailDisk(chance.Below(chance.Chance(5000) ? 20 : 300), DiskFault.PowerCut);
                break;
            case FaultKind.PowerCutOfAll:
                foreach (SimMember member in world.Members)
                {
                    member.CutPower();
                    member.Boot(chance.Between(TimeSpan.FromMilliseconds(10), fault.Lasts));
                }
                break;
            case FaultKind.Kill:
                target.Kill();
                target.Boot(fault.Lasts / 4);
                break;
            case FaultKind.KillInDiskOperation:
                target.KillInDiskOperation(chance.Below(chance.Chance(5000) ? 20 : 300));
                break;
            case FaultKind.Restart:
                target.Restart();
                break;
            case FaultKind.Pause:
                target.Pause(fault.Lasts);
                world.Freezes.Add((world.Scheduler.Now, world.Scheduler.Now + fault.Lasts));
                break;
            case FaultKind.DiskStall:
                target.StallDisk(fault.Lasts);
                break;
            case FaultKind.DiskFull:
                target.LimitDisk(chance.Below(200_000));
                world.At(world.Scheduler.Now + fault.Lasts, "disk has room again", () => target.LimitDisk(null));
                break;
            case FaultKind.DiskError:
                target.FailDisk(chance.Below(200), DiskFault.Error);
                break;
            case FaultKind.ClockJump:
                target.JumpClock(chance.Between(TimeSpan.FromSeconds(-30), TimeSpan.FromSeconds(30)));
                break;
            case FaultKind.Partition or FaultKind.Isolation or FaultKind.OneWayPartition or FaultKind.BrokenLinks:
                CutLinks(fault.Kind, target, chance);
                MendAfter(fault.Lasts);
                break;
            case FaultKind.LossyNetwork:
                (world.Network.Loss, world.Network.Doubles, world.Network.Reorders) = (chance.Below(3000), chance.Below(3000), chance.Chance(7000));
                MendAfter(fault.Lasts);
                break;
            case FaultKind.SlowNetwork:
                world.Network.Slowest = chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(700));
                MendAfter(fault.Lasts);
                break;
            case FaultKind.Replacement:
                world.Replacer.Replace(target);
                break;
            case FaultKind.MoveLeader:
                MoveLeader(target);
                break;
            case FaultKind.SlowDisks:
                SlowDisks(chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(1500)));
                world.At(world.Scheduler.Now + fault.Lasts, "disks are fast again", () => SlowDisks(TimeSpan.Zero));
                break;
            case FaultKind.WipedDisk:
                new DiskWipe(world, target, chance).Begin(fault.Lasts);
                break;
            case FaultKind.ApplyStall:
                target.StallApply(fault.Lasts);
                break;
            case FaultKind.LostAppends:
                target.Port?.LosesAppendsUntil = world.Scheduler.Now + fault.Lasts;
                break;
            case FaultKind.HungLog:
                target.StallLog(fault.Lasts);
                break;
            case FaultKind.SlowDisk:
                target.SlowDisk(chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(600)));
                world.At(world.Scheduler.Now + fault.Lasts, "disk is fast again", () => target.SlowDisk(TimeSpan.Zero));
                break;
            case FaultKind.FarMember:
                world.Network.MoveAway(target, chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(150)));
                MendAfter(fault.Lasts);
                break;
            case FaultKind.StarvedCpu:
                target.Starve(fault.Lasts);
                break;
            case >= FaultKind.FlippedBit and <= FaultKind.LostFile:
                break;
            default:
                throw new InvalidOperationException($"unknown fault {fault.Kind}");
        }
    }

    private void CutLinks(FaultKind kind, SimMember target, SimRandom chance)
    {
        HashSet<SimMember> group = [.. world.Members.Where(member => member == target || (kind == FaultKind.Partition && chance.Chance(4000)))];
        foreach (SimMember one in world.Members)
        {
            foreach (SimMember other in world.Members.Where(other => other != one))
            {
                bool leaves = group.Contains(one) && !group.Contains(other);
                bool enters = group.Contains(other) && !group.Contains(one);
                bool isCut = kind switch
                {
                    FaultKind.OneWayPartition => leaves,
                    FaultKind.BrokenLinks => chance.Chance(3500),
                    _ => leaves || enters,
                };
                if (isCut)
                    world.Network.Cut(one, other);
            }
        }
    }

    private void SlowDisks(TimeSpan latency) => world.Members.ForEach(member => member.SlowDisk(latency));

    private void MendAfter(TimeSpan time) => world.At(world.Scheduler.Now + time, "network mended", world.Network.MendAll);

    private void MoveLeader(SimMember target)
    {
        if (world.Leader is { Running: { } leader, Process: { } process } && target.Running is { } next && next != leader)
            process.Soon("move leader", () => _ = IgnoreRefusalAsync(leader.MoveLeaderAsync(next.MemberId, CancellationToken.None)));
    }

    private static async Task IgnoreRefusalAsync(ValueTask call)
    {
        try
        {
            await call;
        }
        catch (EtcdException)
        {
            // Another leader, or none, or too late.
        }
    }
}
