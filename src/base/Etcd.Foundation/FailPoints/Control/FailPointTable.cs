using System.Diagnostics;
using Etcd.Foundation.Platform;

namespace Etcd.Foundation.FailPoints.Control;

/// <summary>Which fail points are set. Thread-safe.</summary>
internal sealed class FailPointTable(IReadOnlyList<string> names, Random chance, Action<string> die)
{
    /// <summary>Exit code of a program that Go's runtime ends after a panic.</summary>
    private const int PanicExitCode = 2;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (string Text, IReadOnlyList<FailPointTerm> Chain)> _set = new(StringComparer.Ordinal);

    /// <summary>The table that the program's own calls ask.</summary>
    public static FailPointTable Process { get; } = new(FailPointNames.All, new Random(), Die);

    /// <summary>Held while a tester's request is handled: no fail point fires meanwhile.</summary>
    public Lock Quiet => _lock;

    public IReadOnlyList<string> Names => names;

    /// <summary>The program has reached this place: does what the tester asked for.</summary>
    /// <returns>The text of a <c>return</c>; else null.</returns>
    public string? Reach(string name)
    {
        FailPointTerm? term;
        lock (_lock)
            term = _set.TryGetValue(name, out var set) ? set.Chain.FirstOrDefault(step => step.TakeTurn(chance)) : null;
        switch (term?.Action)
        {
            case FailPointAction.Return:
                return term.Value;
            case FailPointAction.Sleep:
                Thread.Sleep(term.Delay);
                return null;
            case FailPointAction.Panic:
                die($"panic: failpoint panic: {(term.Value.Length > 0 ? term.Value : name)}");
                return null;
            case FailPointAction.Break:
                Debugger.Break();
                return null;
            case FailPointAction.Print:
                Console.Error.WriteLine($"failpoint print: {name}");
                return null;
            default:
                return null;
        }
    }

    /// <summary>The term as it was set, empty if it is not; null for a name the program does not have.</summary>
    public string? Find(string name)
    {
        lock (_lock)
            return names.Contains(name) ? _set.GetValueOrDefault(name).Text ?? "" : null;
    }

    /// <summary>Sets several at once, or none.</summary>
    /// <returns>Why it was refused, or null.</returns>
    public string? Set(IReadOnlyList<(string Name, string Term)> points)
    {
        var parsed = new List<IReadOnlyList<FailPointTerm>>(points.Count);
        foreach ((string name, string term) in points)
        {
            if (!names.Contains(name))
                return "failpoint: failpoint does not exist";
            if (FailPointTerm.ParseChain(term) is not { } chain)
                return $"failpoint: could not parse \"{term}\"";
            parsed.Add(chain);
        }
        lock (_lock)
        {
            for (int i = 0; i < parsed.Count; i++)
                _set[points[i].Name] = (points[i].Term, parsed[i]);
        }
        return null;
    }

    /// <returns>Why it was refused, or null.</returns>
    public string? Clear(string name)
    {
        lock (_lock)
        {
            if (!names.Contains(name))
                return "failpoint: failpoint does not exist";
            return _set.Remove(name) ? null : "failpoint: failpoint is disabled";
        }
    }

    /// <summary>Ends the process as a crash would: nothing is flushed, no handler runs.</summary>
    private static void Die(string message)
    {
        Console.Error.WriteLine(message);
        new HardExit().Exit(PanicExitCode, lastLine: []);
    }
}
