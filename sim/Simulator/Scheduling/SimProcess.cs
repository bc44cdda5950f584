using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Scheduling;

/// <summary>Something that gets turns and can die: one life of a member, a client, the world around them.</summary>
internal sealed class SimProcess(Scheduler scheduler, string name)
{
    private static readonly TimeSpan s_shortest = TimeSpan.FromMicroseconds(1);
    private static readonly TimeSpan s_usual = TimeSpan.FromMicroseconds(40);
    private static readonly TimeSpan s_slow = TimeSpan.FromMilliseconds(4);

    /// <summary>Whose code runs on this thread. Null between turns and in checks.</summary>
    [field: ThreadStatic]
    public static SimProcess? Current { get; private set; }

    public Scheduler Scheduler => scheduler;

    public string Name => name;

    /// <summary>A dead process gets no turn any more: what it had planned never happens.</summary>
    public bool IsDead { get; private set; }

    /// <summary>Gets no turn before (a stopped process, a garbage collection, a starved machine).</summary>
    public TimeSpan PausedUntil { get; set; }

    /// <summary>Called after each of its turns, e.g. to see whether the disk was switched off meanwhile.</summary>
    public Action? AfterTurn { get; set; }

    /// <summary>Called with an exception that nothing in the process caught.</summary>
    public required Action<Exception> Crashed { get; init; }

    /// <summary>Null if every step is a turn of its own.</summary>
    public SimCarrier? Carrier { get; init; }

    /// <summary>Null for a process that is dead, or that is not a member of a <see cref="Runs.World"/>.</summary>
    public Witness? Witness { get => IsDead ? null : field; init; }

    /// <summary>Its turns start and end other processes, so they wait for the end of a preemption.</summary>
    public bool IsOutside { get; init; }

    public bool IsPreempted => scheduler.Preempted == this;

    public int HeldLocks { get; set; }

    /// <summary>Sets <see cref="Current"/> until the result is disposed.</summary>
    public static Scope Enter(SimProcess? process)
    {
        (SimProcess? outer, Current) = (Current, process);
        return new Scope(outer);
    }

    public void Die() => IsDead = true;

    /// <summary>As soon as the machine gets to it: some microseconds, now and then a few milliseconds.</summary>
    public void Soon(string what, Action run) =>
        After(scheduler.Chance.Between(s_shortest, scheduler.Chance.Chance(50) ? s_slow : s_usual), what, run);

    public void After(TimeSpan delay, string what, Action run) => scheduler.Add(new Turn(this, what, run), delay);

    /// <summary>As <see cref="After"/>, for a message that arrives at a socket.</summary>
    public void Receive(TimeSpan delay, string what, Action run) => After(delay, what, () =>
    {
        Carrier?.BeginAtSocket();
        run();
    });

    public readonly ref struct Scope(SimProcess? outer)
    {
        public void Dispose() => Current = outer;
    }
}

/// <param name="What">For the trace.</param>
internal readonly record struct Turn(SimProcess Process, string What, Action Run);
