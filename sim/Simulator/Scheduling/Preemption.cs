using Etcd.Foundation.Threading;
using Etcd.TestKit.Disks;

namespace Etcd.Simulation.Scheduling;

/// <summary>Stops a turn in its middle while others run, as a kernel stops a thread.</summary>
/// <remarks>The other turns run further down the same stack, so they cannot wait for the stopped one. If one has to, its process is
/// killed at that moment, which may happen to any process.</remarks>
internal static class Preemption
{
    public static void Pause(SimProcess process, TimeSpan time)
    {
        Scheduler scheduler = process.Scheduler;
        if (scheduler.Preempted is not null)
            return;
        using SimCarrier.Suspension carrier = SimCarrier.Suspend();
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Other);
        using SimProcess.Scope nobody = SimProcess.Enter(null);
        scheduler.Trace.Event(scheduler.Now, process.Name, "is preempted");
        scheduler.Preempted = process;
        TimeSpan end = scheduler.Now + time;
        scheduler.RunUntil(end, () => process.IsDead || scheduler.IsOutsideNext(end));
        scheduler.Preempted = null;
        scheduler.Trace.Words(scheduler.Now, process.Name, "goes on");
    }

    /// <summary>The caller has to wait for another thread. This returns only on a real thread.</summary>
    public static void Block()
    {
        if (SimProcess.Current is not { } process)
        {
            Thread.Yield();
            return;
        }
        if (process is { IsPreempted: false, IsDead: false })
            throw new InvalidOperationException($"{process.Name} waits for a thread that does not run");
        process.Witness?.Blocked();
        throw new PowerCutException();
    }
}
