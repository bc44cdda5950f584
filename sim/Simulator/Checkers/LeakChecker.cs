using Etcd.Foundation.Memory;
using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>Without load, all that a member counts against a limit returns to zero. A leak would take days to reach that limit.</summary>
internal sealed class LeakChecker(World world)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private static readonly (string Name, Func<Member, long> Count)[] s_held =
    [
        ("received messages", static member => member.ReceivedMessages),
        ("waiting proposals", static member => member.PendingProposals),
        ("bytes of requests in progress", static member => member.Memory.BytesOf(MemoryUse.Work)),
        ("slow watchers", static member => member.Rooms.Mvcc.Watches.SlowWatcherCount),
        ("readers of old pages", static member => member.Rooms.Backend.File.Database.Statistics.OpenReaders - 1),
    ];

    public void Check()
    {
        foreach (SimMember machine in world.Members.FindAll(static machine => machine.IsWanted))
        {
            foreach ((string name, Func<Member, long> count) in s_held)
            {
                long Held() => machine.Running is { } member ? count(member) : 0;
                world.Scheduler.RunUntil(world.Scheduler.Now + s_patience, () => Held() == 0);
                if (Held() != 0)
                    world.Findings.Add("leak", $"{machine.Name} keeps {Held()} {name}");
            }
        }
    }
}
