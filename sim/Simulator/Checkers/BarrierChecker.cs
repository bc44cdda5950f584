using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Checkers;

/// <summary>After its read barrier, a member has applied all that any member had shown before.</summary>
/// <remarks>It does not wait for one read before it begins the next, so reads pile up at a member that is cut off.</remarks>
internal sealed class BarrierChecker(World world)
{
    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "barriers");
    private readonly SimProcess _process = world.NewClientProcess("reader");

    public void Start() => _process.After(_chance.Milliseconds(1, 400), "read", () =>
    {
        SimMember target = world.PickMember(_chance);
        _ = world.ClientNetwork.CallAsync(_process, target, member => ReadAsync(target, member), TimeSpan.Zero);
        if (!world.LoadIsOver)
            Start();
    });

    private async Task<bool> ReadAsync(SimMember target, Server.Member member)
    {
        ulong shown = world.States.PublishedIndex;
        await member.ReadBarrierAsync(CancellationToken.None);
        if (member.AppliedIndex < shown)
            world.Findings.Add("stale read", $"{target.Name} reads at index {member.AppliedIndex}, although {shown} was shown before");
        return true;
    }
}
