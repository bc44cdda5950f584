namespace Etcd.Simulation.Scheduling;

/// <summary>The one thread of a run: gives turns in the order of virtual time, and in an order drawn from the seed where times agree.</summary>
/// <remarks>Virtual time stands still during a turn, except in a <see cref="Preemption"/>. Whatever would run later in a real process
/// (a loop that was woken, a timer, a message, the rest of an async method) is another turn. Only what a <see cref="SimCarrier"/> keeps
/// follows at once.</remarks>
internal sealed class Scheduler
{
    private readonly PriorityQueue<Turn, Moment> _turns = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;

    public Scheduler(ulong seed, Trace trace)
    {
        Chance = SimRandom.For(seed, "scheduling");
        Trace = trace;
    }

    public SimRandom Chance { get; }

    public Trace Trace { get; }

    /// <summary>Virtual time since the run began.</summary>
    public TimeSpan Now { get; private set; }

    public long Turns { get; private set; }

    /// <summary>The process that is stopped in the middle of a turn, if any.</summary>
    public SimProcess? Preempted { get; set; }

    /// <summary>Whether the next turn is due by then, and may end other processes.</summary>
    public bool IsOutsideNext(TimeSpan end) =>
        _turns.TryPeek(out Turn next, out Moment due) && due.At <= end.Ticks && next.Process.IsOutside;

    public void Add(in Turn turn, TimeSpan delay)
    {
        RequireOwnThread();
        _turns.Enqueue(turn, new Moment((Now + (delay > TimeSpan.Zero ? delay : TimeSpan.Zero)).Ticks, Chance.Next()));
    }

    /// <summary>Gives turns until the time has come, or the condition holds, or nothing is left to do.</summary>
    public void RunUntil(TimeSpan time, Func<bool>? condition = null)
    {
        while (condition is null || !condition())
        {
            if (!_turns.TryPeek(out _, out Moment next) || next.At > time.Ticks)
            {
                Now = time > Now ? time : Now;
                return;
            }
            RunTurn();
        }
    }

    /// <summary>A continuation that escaped to a thread of the pool would make runs differ.</summary>
    public void RequireOwnThread()
    {
        if (Environment.CurrentManagedThreadId != _thread)
            throw new InvalidOperationException($"work escaped from the scheduler to another thread: {Environment.StackTrace}");
    }

    private void RunTurn()
    {
        _turns.TryDequeue(out Turn turn, out Moment key);
        Now = new TimeSpan(key.At);
        SimProcess process = turn.Process;
        if (process.IsDead)
            return;
        if (process.PausedUntil > Now)
        {
            Add(turn, process.PausedUntil - Now);
            return;
        }
        Run(turn);
        while (process.Carrier?.TakeNext() is { } kept)
        {
            if (!process.IsDead)
                Run(new Turn(process, kept.What, kept.Run));
        }
    }

    private void Run(in Turn turn)
    {
        SimProcess process = turn.Process;
        Turns++;
        Trace.Event(Now, process.Name, turn.What);
        // A context of its own for each turn: a continuation is then never run inside the turn that completed its task.
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new TurnContext(process));
        try
        {
            using (SimProcess.Enter(process))
                turn.Run();
        }
        catch (Exception exception)
        {
            process.Crashed(exception);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
        if (process is { IsDead: false, IsPreempted: false })
            process.AfterTurn?.Invoke();
    }

    private readonly record struct Moment(long At, ulong Order) : IComparable<Moment>
    {
        public int CompareTo(Moment other) => At != other.At ? At.CompareTo(other.At) : Order.CompareTo(other.Order);
    }

    private sealed class TurnContext(SimProcess process) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => process.Soon("continue", () => d(state));

        public override void Send(SendOrPostCallback d, object? state) => throw new NotSupportedException("nothing waits inside a turn");

        public override SynchronizationContext CreateCopy() => this;
    }
}
