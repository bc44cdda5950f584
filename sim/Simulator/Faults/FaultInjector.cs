using System.Runtime.InteropServices;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Disks;

namespace Etcd.Simulation.Faults;

/// <summary>Makes the planned faults happen.</summary>
internal sealed class FaultInjector(World world)
{
    /// <summary>A fault that waits strikes at one in so many events that happen for the first time.</summary>
    private const int EventsPerStrike = 6;

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "rare events");
    private readonly Dictionary<string, int> _events = [];
    private readonly Queue<PlannedFault> _waiting = new();
    private readonly SortedDictionary<FaultKind, int> _injected = [];

    public IReadOnlyDictionary<FaultKind, int> Injected => _injected;

    /// <summary>When the last fault ends that may keep a leader from its quorum or from its disk.</summary>
    public TimeSpan QuorumDisturbedUntil { get; private set; }

    public void Plan()
    {
        foreach (PlannedFault fault in world.Plan.Faults)
            world.At(world.Scheduler.Now + fault.At, $"fault {fault.Number}: {fault.Kind}", () => Begin(fault));
    }

    /// <summary>In the middle of a member's turn.</summary>
    /// <returns>How often the event has happened in this run.</returns>
    public int Notice(SimMember machine, string what)
    {
        int times = ++CollectionsMarshal.GetValueRefOrAddDefault(_events, what, out _);
        if (_waiting.Count == 0 || _chance.Below(EventsPerStrike * times) != 0 || !world.Members.Contains(machine) || machine.Disk.IsOff)
            return times;
        PlannedFault fault = _waiting.Dequeue();
        if (fault.Kind is FaultKind.PowerCutInDiskOperation or FaultKind.KillInDiskOperation or FaultKind.DiskError)
            Inject(fault, machine);
        else
            world.At(world.Scheduler.Now, $"fault {fault.Number} after: {what}", () => Inject(fault, machine));
        return times;
    }

    private void Begin(PlannedFault fault)
    {
        if (fault.AwaitsRareEvent)
            _waiting.Enqueue(fault);
        else
            Inject(fault, fault.HitsLeader && world.Leader is { } leader ? leader : world.Members[fault.Member % world.Members.Count]);
    }

    private void Inject(PlannedFault fault, SimMember target)
    {
        if (world.LoadIsOver)
            return;
        var chance = new SimRandom(fault.Seed);
        int operations = chance.Magnitude(1, fault.AwaitsRareEvent ? 31 : 255) - 1;
        bool isDamage = fault.Kind is >= FaultKind.FlippedBit and <= FaultKind.LostFile;
        if (isDamage && !new FileDamage(world, target, fault.Kind, chance).TryBegin())
            return;
        world.Scheduler.Trace.Event(world.Scheduler.Now, target.Name, fault.Kind.ToString());
        _injected[fault.Kind] = _injected.GetValueOrDefault(fault.Kind) + 1;
        if (fault.Kind is not (FaultKind.ApplyStall or FaultKind.ClockJump) && world.Scheduler.Now + fault.Lasts > QuorumDisturbedUntil)
            QuorumDisturbedUntil = world.Scheduler.Now + fault.Lasts;
        switch (fault.Kind)
        {
            case FaultKind.PowerCut:
                target.CutPower();
                target.Boot(fault.Lasts);
                break;
            case FaultKind.PowerCutInDiskOperation:
                target.Drive.Fail(operations, DiskFault.PowerCut);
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
                target.Drive.KillInOperation(operations);
                break;
            case FaultKind.Restart:
                target.Restart();
                break;
            case FaultKind.Pause:
                target.Delays.Pause(fault.Lasts);
                world.Freezes.Add((world.Scheduler.Now, world.Scheduler.Now + fault.Lasts));
                break;
            case FaultKind.DiskStall:
                target.Delays.StallDisk(fault.Lasts);
                break;
            case FaultKind.DiskFull:
                target.LimitDisk(chance.Magnitude(1000, 200_000));
                world.At(world.Scheduler.Now + fault.Lasts, "disk has room again", () => target.LimitDisk(null));
                break;
            case FaultKind.DiskError:
                target.Drive.Fail(operations, chance.OneOf(DiskFault.Error, DiskFault.NoSpace));
                break;
            case FaultKind.ClockJump:
                target.JumpClock(chance.Between(TimeSpan.FromSeconds(-30), TimeSpan.FromSeconds(30)));
                break;
            case FaultKind.Partition or FaultKind.Isolation or FaultKind.OneWayPartition or FaultKind.BrokenLinks:
                CutLinks(fault, target, chance);
                break;
            case FaultKind.MissedRights:
                CutLinks(fault, target, chance);
                world.Users?.ChangeWithout(target, fault.Lasts);
                break;
            case FaultKind.LossyNetwork:
                (world.Network.Loss, world.Network.Doubles, world.Network.Reorders) = (chance.Below(3000), chance.Below(3000), chance.Chance(7000));
                End(fault, world.Network.EndLosses);
                break;
            case FaultKind.SlowNetwork:
                world.Network.Slowest = chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(700));
                End(fault, () => world.Network.Slowest = null);
                break;
            case FaultKind.Replacement:
                world.Replacer.Replace(target);
                break;
            case FaultKind.MoveLeader:
                MoveLeader(target, chance);
                break;
            case FaultKind.SlowDisks:
                SlowDisks(chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(1500)));
                world.At(world.Scheduler.Now + fault.Lasts, "disks are fast again", () => SlowDisks(TimeSpan.Zero));
                break;
            case FaultKind.WipedDisk:
                new DiskWipe(world, target, chance).Begin(fault.Lasts);
                break;
            case FaultKind.ApplyStall:
                target.Delays.StallApply(fault.Lasts);
                break;
            case FaultKind.LostAppends:
                target.Port?.LosesAppendsUntil = world.Scheduler.Now + fault.Lasts;
                break;
            case FaultKind.HungLog:
                target.Delays.StallLog(fault.Lasts);
                break;
            case FaultKind.SlowDisk:
                target.Delays.SlowDisk(chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(600)));
                world.At(world.Scheduler.Now + fault.Lasts, "disk is fast again", () => target.Delays.SlowDisk(TimeSpan.Zero));
                break;
            case FaultKind.FarMember:
                world.Network.MoveAway(target, chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(150)));
                End(fault, () => world.Network.MoveAway(target, TimeSpan.Zero));
                break;
            case FaultKind.StarvedCpu:
                target.Delays.Starve(fault.Lasts);
                break;
            case FaultKind.HeldMessages:
                HoldMessages(target, world.Scheduler.Now + fault.Lasts, chance);
                break;
            case FaultKind.Resize:
                world.Replacer.Resize(target);
                break;
            case FaultKind.SpareLearners:
                world.Replacer.TrySpareLearners();
                break;
            case FaultKind.LoopStall:
                target.Delays.StallAnyLoop(chance, fault.Lasts);
                break;
            case >= FaultKind.FlippedBit and <= FaultKind.LostFile:
                break;
            default:
                throw new InvalidOperationException($"unknown fault {fault.Kind}");
        }
    }

    private void CutLinks(PlannedFault fault, SimMember target, SimRandom chance)
    {
        FaultKind kind = fault.Kind;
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
                if (!isCut)
                    continue;
                world.Network.Cut(one, other);
                End(fault, () => world.Network.Mend(one, other));
            }
        }
    }

    private void SlowDisks(TimeSpan latency) => world.Members.ForEach(member => member.Delays.SlowDisk(latency));

    private void HoldMessages(SimMember target, TimeSpan until, SimRandom chance)
    {
        int inbound = chance.OneOf(0, 2000, 10_000, 10_000), outbound = chance.OneOf(0, 2000, 10_000, 10_000);
        foreach (SimMember other in world.Members.Where(other => other != target))
        {
            world.Network.Hold(other, target, inbound, until);
            world.Network.Hold(target, other, outbound, until);
        }
        world.Freezes.Add((world.Scheduler.Now, until));
    }

    /// <summary>A fault that outlasts the load stays until the run heals it.</summary>
    private void End(PlannedFault fault, Action end)
    {
        if (world.Scheduler.Now + fault.Lasts < world.Plan.Load)
            world.At(world.Scheduler.Now + fault.Lasts, $"fault {fault.Number} ends", end);
    }

    private void MoveLeader(SimMember target, SimRandom chance)
    {
        var request = new MoveLeaderRequest { TargetID = (target == world.Leader ? world.PickMember(chance) : target).MemberId };
        var client = new ApiClient(world, "mover");
        client.Start(() => client.CallAsync<MoveLeaderResponse>("Maintenance/MoveLeader", request, world.Leader));
    }
}
