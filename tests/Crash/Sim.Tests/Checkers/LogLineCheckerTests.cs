using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Tests.Checkers;

public sealed class LogLineCheckerTests
{
    [Theory]
    [InlineData(false, "repair without a cause")]
    [InlineData(true, null)]
    public void Damage_InTheLog_IsFoundUnlessItWasInjected(bool isInjected, string? check)
    {
        var world = new World(RunPlan.For(1), new Scheduler(1, new Trace(null))) { Settings = new MemberOptions { DataDirectory = "/d" } };
        SimMember machine = world.Add();
        machine.HasDamage = isInjected;

        machine.Witness!.Logged("the member stops because of damage", []);

        Assert.Equal(check, world.Findings.All.SingleOrDefault()?.Check);
    }
}
