using System.Runtime.CompilerServices;
using Etcd.Simulation.Scheduling;

#pragma warning disable IDE0130 // It must have the full name of the class that it hides.
namespace System.Threading;

/// <summary>A lock before and after which a turn may be preempted. It also works for the real threads of a restore.</summary>
internal sealed class Lock([CallerMemberName] string field = "")
{
    // All runs of the program share a static lock, so nothing in a run may depend on it.
    private readonly bool _isStatic = field.StartsWith("s_", StringComparison.Ordinal);
    private int _thread, _depth, _uses;
    private bool _isHeldByPreempter;

    public Scope EnterScope()
    {
        OfferPreemption();
        while (!TryEnter())
        {
            if (_thread == Environment.CurrentManagedThreadId)
                Preemption.Block();
            Thread.Yield();
        }
        return new Scope(this);
    }

    public bool TryEnter()
    {
        int own = Environment.CurrentManagedThreadId;
        SimProcess? process = SimProcess.Current;
        if (Interlocked.CompareExchange(ref _thread, own, 0) == 0)
            _isHeldByPreempter = process is { IsPreempted: true };
        else if (_thread != own || (process is { IsPreempted: true } && !_isHeldByPreempter))
            return false;
        _depth++;
        process?.HeldLocks += 1;
        return true;
    }

    public void Exit()
    {
        SimProcess.Current?.HeldLocks -= 1;
        if (--_depth == 0)
            Volatile.Write(ref _thread, 0);
        OfferPreemption();
    }

    private void OfferPreemption()
    {
        if (SimProcess.Current is { HeldLocks: 0, Witness: { } witness } && !_isStatic)
            witness.OfferPreemption(++_uses);
    }

    public readonly ref struct Scope(Lock held)
    {
        public void Dispose() => held.Exit();
    }
}

/// <summary>Gives a <see cref="Lock"/> to every other object that is locked.</summary>
internal static class Monitor
{
    private static readonly ConditionalWeakTable<object, Lock> s_locks = [];

    public static void Enter(object gate, ref bool isTaken)
    {
        Of(gate).EnterScope();
        isTaken = true;
    }

    public static void Exit(object gate) => Of(gate).Exit();

    public static void Wait(object gate)
    {
        Preemption.Block();
        Exit(gate);
        Of(gate).EnterScope();
    }

    /// <summary>Nobody needs waking, because <see cref="Wait"/> returns by itself.</summary>
    public static void PulseAll(object _)
    {
    }

    private static Lock Of(object gate) => s_locks.GetValue(gate, static _ => new Lock());
}
