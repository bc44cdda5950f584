using Etcd.Simulation.Faults;

namespace Etcd.Simulation.Runs;

/// <summary>What a run was.</summary>
/// <param name="TraceHash">Equal for two runs that did the same.</param>
/// <param name="Time">Virtual time.</param>
/// <param name="Reached">What the run got to, of the things that faults may prevent.</param>
/// <param name="Undecided">The history had too many orders to try all.</param>
internal sealed record RunResult(
    RunPlan Plan,
    IReadOnlyList<Finding> Findings,
    ulong TraceHash,
    TimeSpan Time,
    long Turns,
    int Calls,
    long Revisions,
    int HashesCompared,
    IReadOnlyDictionary<FaultKind, int> Faults,
    IReadOnlyList<string> Reached,
    bool Undecided);
