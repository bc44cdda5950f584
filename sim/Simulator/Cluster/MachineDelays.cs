using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Cluster;

/// <summary>Pauses a machine's process, or stalls or slows some of its loops.</summary>
/// <param name="outside">Gets turns while the process has none.</param>
internal sealed class MachineDelays(SimMember machine, Scheduler scheduler, SimProcess outside)
{
    private TimeSpan _diskLatency;

    /// <summary>Turns that a pause has put off do not come earlier when the machine heals.</summary>
    public TimeSpan LastPauseEnd { get; private set; }

    public void Pause(TimeSpan time)
    {
        LastPauseEnd = scheduler.Now + time > LastPauseEnd ? scheduler.Now + time : LastPauseEnd;
        if (machine.Process is { } process)
            process.PausedUntil = scheduler.Now + time;
    }

    public void StallDisk(TimeSpan time)
    {
        machine.Executor?.Stall("-wal", scheduler.Now + time);
        machine.Executor?.Stall("-commit", scheduler.Now + time);
    }

    public void StallLog(TimeSpan time) => machine.Executor?.Stall("-wal", scheduler.Now + time);

    /// <summary>For that time, the process stands still for 300 ms in every 400.</summary>
    public void Starve(TimeSpan time)
    {
        TimeSpan period = TimeSpan.FromMilliseconds(400);
        if (machine.Process is not { } process || process.PausedUntil > scheduler.Now || time < period)
            return;
        Pause(period * 0.75);
        outside.After(period, "starved", () => Starve(time - period));
    }

    public void StallAnyLoop(SimRandom chance, TimeSpan time) => machine.Executor?.StallAny(chance, scheduler.Now + time);

    public void StallApply(TimeSpan time) => machine.Executor?.Stall("-apply", scheduler.Now + time);

    /// <summary>Every sync takes so long, also after a restart.</summary>
    public void SlowDisk(TimeSpan latency)
    {
        _diskLatency = latency;
        machine.Executor?.Slow("-wal", latency);
        machine.Executor?.Slow("-commit", latency);
    }

    /// <summary>The loops of a new run are as slow as the disk is.</summary>
    public void RunStarted() => SlowDisk(_diskLatency);

    public void EndAll()
    {
        machine.Process?.PausedUntil = TimeSpan.Zero;
        machine.Executor?.Stall("", TimeSpan.Zero);
        SlowDisk(TimeSpan.Zero);
    }
}
