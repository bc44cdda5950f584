using Etcd.Simulation.Faults;

namespace Etcd.Simulation.Runs;

/// <summary>What a run was.</summary>
/// <param name="TraceHash">Equal for two runs that did the same.</param>
/// <param name="Time">Virtual time.</param>
/// <param name="Reached">What the run got to, of the things that faults may prevent.</param>
internal sealed record RunResult(
    RunPlan Plan,
    IReadOnlyList<Finding> Findings,
    ulong TraceHash,
    TimeSpan Time,
    long Turns,
    IReadOnlyDictionary<string, int> Calls,
    long Revisions,
    int HashesCompared,
    IReadOnlyDictionary<FaultKind, int> Faults,
    IReadOnlyList<string> Reached,
    IReadOnlySet<Excuse> Excuses)
{
    /// <summary>This run, which found nothing, and that of the cluster that was rebuilt after it.</summary>
    public RunResult Then(RunResult rebuilt) => new(
        Plan,
        [.. rebuilt.Findings.Select(finding => finding with { Words = $"with {Plan.Rebuild}: {finding.Words}" })],
        TraceHash ^ ulong.RotateLeft(rebuilt.TraceHash, 1),
        Time + rebuilt.Time,
        Turns + rebuilt.Turns,
        Add(Calls, rebuilt.Calls),
        Revisions + rebuilt.Revisions,
        HashesCompared + rebuilt.HashesCompared,
        Add(Faults, rebuilt.Faults),
        [.. Reached, .. rebuilt.Reached],
        Excuses.Union(rebuilt.Excuses).ToHashSet());

    private static Dictionary<T, int> Add<T>(IReadOnlyDictionary<T, int> one, IReadOnlyDictionary<T, int> other)
        where T : notnull =>
            one.Concat(other).AggregateBy(static each => each.Key, 0, static (sum, each) => sum + each.Value).ToDictionary();
}
