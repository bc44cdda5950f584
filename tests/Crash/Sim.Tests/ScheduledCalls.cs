using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Tests;

internal static class ScheduledCalls
{
    /// <summary>Runs a call in a member's turn, and the clock until it has ended.</summary>
    public static T Call<T>(this Scheduler scheduler, SimMember machine, Func<Member, Task<T>> call)
    {
        Task<T>? running = null;
        machine.Process!.Soon("call", () => running = call(machine.Running!));
        scheduler.RunUntil(scheduler.Now + TimeSpan.FromSeconds(30), () => running is { IsCompleted: true });
        Assert.True(running is { IsCompleted: true }, "the call did not end");
        return running.GetAwaiter().GetResult();
    }
}
