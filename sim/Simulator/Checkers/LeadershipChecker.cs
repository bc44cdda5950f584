using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Google.Protobuf;

namespace Etcd.Simulation.Checkers;

/// <summary>When all disks are equally slow and nothing else is wrong, leadership settles: no member would lead better.</summary>
internal sealed class LeadershipChecker(World world)
{
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_watched = TimeSpan.FromSeconds(12);

    // An entry that changes nothing.
    private static readonly byte[] s_request = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get }.ToByteArray();

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "slow disks");
    private readonly SimProcess _process = world.NewClientProcess("writer");

    /// <summary>Runs the cluster further. After all other checks.</summary>
    public void Check()
    {
        TimeSpan latency = _chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));
        world.Members.ForEach(member => member.Delays.SlowDisk(latency));
        _process.Soon("write", Write);
        world.Scheduler.RunUntil(world.Scheduler.Now + s_settling);
        ulong before = HighestTerm();
        world.Scheduler.RunUntil(world.Scheduler.Now + s_watched);
        if (HighestTerm() is var after && after != before)
            world.Findings.Add("leadership does not settle", $"term {before} became {after} in {s_watched.TotalSeconds} s with syncs of {latency}");
    }

    private ulong HighestTerm() => world.Members.Where(static member => member.IsWanted).Max(static member => member.Running?.RaftTerm ?? 0);

    private void Write()
    {
        SimMember target = world.PickMember(_chance);
        _ = world.ClientNetwork.CallAsync(
            _process, target, member => member.ProposeAsync(RequestKind.Alarm, s_request, world.Caller, default).AsTask(), s_watched);
        _process.After(_chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(400)), "write", Write);
    }
}
