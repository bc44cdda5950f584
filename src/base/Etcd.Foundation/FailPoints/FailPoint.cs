using System.Diagnostics;

namespace Etcd.Foundation.FailPoints;

/// <summary>Named places where a tester can stop, delay or fail the process, under etcd's names; see docs/internals/failpoints.md.</summary>
/// <remarks>Calls exist only in the build of <c>./dev publish --failpoints</c>: the compiler leaves them out of every other one,
/// so a place may be as hot as it likes.</remarks>
public static class FailPoint
{
    private const string Symbol = "FAILPOINTS";

    /// <summary>A place where the process may be stopped or delayed.</summary>
    [Conditional(Symbol)]
    public static void Reach(string name)
    {
#if FAILPOINTS
        Control.FailPointTable.Process.Reach(name);
#endif
    }

    /// <summary>A place where an operation may be made to fail.</summary>
    /// <param name="name">One of etcd's names.</param>
    /// <param name="failure">Set to the tester's text if the operation is to fail; else left alone.</param>
    [Conditional(Symbol)]
    public static void Ask(string name, ref string? failure)
    {
#if FAILPOINTS
        failure = Control.FailPointTable.Process.Reach(name) ?? failure;
#endif
    }

    /// <summary>Makes an operation of the disk fail with the tester's text.</summary>
    /// <exception cref="IOException">A tester wants it.</exception>
    [Conditional(Symbol)]
    public static void FailDisk(string name)
    {
#if FAILPOINTS
        if (Control.FailPointTable.Process.Reach(name) is { } text)
            throw new IOException(text);
#endif
    }

    /// <summary>Reads <c>GOFAIL_FAILPOINTS</c> and opens the control port that <c>GOFAIL_HTTP</c> names.</summary>
    [Conditional(Symbol)]
    public static void ListenIfAsked()
    {
#if FAILPOINTS
        Control.FailPointServer.StartIfAsked(Control.FailPointTable.Process);
#endif
    }
}
