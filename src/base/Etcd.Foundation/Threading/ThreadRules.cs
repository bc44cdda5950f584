using System.Runtime.CompilerServices;

namespace Etcd.Foundation.Threading;

/// <summary>What a thread is doing. A loop's role goes with its step, to whichever thread carries that.</summary>
public enum ThreadRole
{
    /// <summary>Background loops and jobs, the thread pool, start and stop, tools.</summary>
    Other,
    Socket,
    Tick,
    Raft,
    Log,
    Apply,
}

/// <summary>Checks the table in docs/architecture.md, "Threads". A broken rule throws <see cref="InvariantException"/>.</summary>
/// <remarks>Off unless <see cref="Variable"/> is 1, as in every test: in production a slow step must not stop a member.</remarks>
public static class ThreadRules
{
    /// <summary>It does not begin with ETCD: tests remove those variables from the servers that they start.</summary>
    public const string Variable = "CHECK_ETCD_THREADS";

    internal static readonly bool AreOn = Environment.GetEnvironmentVariable(Variable) == "1";

    [ThreadStatic]
    private static ThreadRole t_role;

    internal static ThreadRole Current => t_role;

    /// <summary>This thread has the role until the result is disposed.</summary>
    public static Scope Enter(ThreadRole role)
    {
        if (!AreOn)
            return default;
        (ThreadRole outer, t_role) = (t_role, role);
        return new Scope(outer);
    }

    /// <summary>Before a wait for a disk or a key source, or for a lock that is held during one.</summary>
    public static void AssertMayBlock(string what)
    {
        if (AreOn && t_role is ThreadRole.Socket or ThreadRole.Tick or ThreadRole.Raft)
            throw Broken(what);
    }

    /// <summary>What follows the <c>await</c> may block, until the next one. In the simulator it is a new turn.</summary>
    public static YieldAwaitable MoveToPool() => Task.Yield();

    /// <summary>Before a wait for the end of a loop or a job, which may itself wait for the step that this thread runs.</summary>
    public static void AssertMayJoin(string what)
    {
        if (AreOn && t_role != ThreadRole.Other)
            throw Broken(what);
    }

    internal static InvariantException Broken(string what) => new($"thread rule broken: {what} in role {t_role}");

    public readonly ref struct Scope(ThreadRole outer)
    {
        public void Dispose()
        {
            if (AreOn)
                t_role = outer;
        }
    }
}

/// <summary>Guards state that only one loop may change. Until that loop has changed it, anybody may: the start, a tool, a test.</summary>
public sealed class StateOwner(ThreadRole owner, string state)
{
    private volatile bool _isTaken;

    /// <summary>Before each change.</summary>
    public void Assert()
    {
        if (!ThreadRules.AreOn)
            return;
        if (ThreadRules.Current == owner)
            _isTaken = true;
        else if (_isTaken)
            throw ThreadRules.Broken($"{state}, which {owner} owns, is changed");
    }
}
