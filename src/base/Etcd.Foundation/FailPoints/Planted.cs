using System.Diagnostics;

namespace Etcd.Foundation.FailPoints;

/// <summary>Places where the simulator (sim/) puts a bug into the code, to prove that it would find it.</summary>
/// <remarks>Calls exist only in the simulator's own build of the rooms: the compiler leaves them out of every other one, so a place may be
/// as hot as it likes. Each thread has its own bug, because tests run several clusters at once.</remarks>
public static class Planted
{
    private const string Symbol = "PLANTED_BUGS";

    [ThreadStatic]
    private static string? t_bug;

    /// <summary>Chooses the bug of this thread; null for none.</summary>
    public static void Choose(string? bug) => t_bug = bug;

    /// <summary>Whether this thread has the bug; for the simulator's own disks.</summary>
    public static bool Has(string bug) => t_bug == bug;

    /// <summary>Puts a wrong value in the place of the right one.</summary>
    [Conditional(Symbol)]
    public static void Bug<T>(string bug, ref T value, T wrong)
        where T : allows ref struct
    {
        if (t_bug == bug)
            value = wrong;
    }

    /// <summary>Does something wrong.</summary>
    [Conditional(Symbol)]
    public static void Bug(string bug, Action mistake)
    {
        if (t_bug == bug)
            mistake();
    }
}
