using System.Globalization;
using Etcd.Simulation.Faults;

namespace Etcd.Simulation.Runs;

/// <summary>Adds up many runs.</summary>
internal sealed class BatchReport
{
    /// <summary>A smaller batch cannot measure 2 %, so it is held to the counts of this one.</summary>
    private const int LeastSeeds = 50;

    private readonly SortedDictionary<FaultKind, int> _faults = [];
    private readonly SortedDictionary<string, int> _findings = new(StringComparer.Ordinal), _reached = new(StringComparer.Ordinal);
    private readonly Dictionary<Excuse, int> _excuses = Excuse.All.ToDictionary(static excuse => excuse, static _ => 0);
    private int _seeds;
    private TimeSpan _time;
    private long _turns, _calls, _revisions, _hashes;

    public int FailedSeeds { get; private set; }

    public IEnumerable<Excuse> OverusedExcuses =>
        Excuse.All.Where(excuse => _excuses[excuse] * 100 > Math.Max(_seeds, LeastSeeds) * excuse.CapPercent);

    public bool HasPassed => FailedSeeds == 0 && !OverusedExcuses.Any();

    public void Add(RunResult result)
    {
        _seeds++;
        _time += result.Time;
        _turns += result.Turns;
        _calls += result.Calls.Values.Sum();
        _revisions += result.Revisions;
        _hashes += result.HashesCompared;
        foreach (Excuse excuse in result.Excuses)
            _excuses[excuse]++;
        foreach ((FaultKind kind, int count) in result.Faults)
            _faults[kind] = _faults.GetValueOrDefault(kind) + count;
        foreach (string what in result.Reached)
            _reached[what] = _reached.GetValueOrDefault(what) + 1;
        foreach (Finding finding in result.Findings)
            _findings[finding.Check] = _findings.GetValueOrDefault(finding.Check) + 1;
        FailedSeeds += result.Findings.Count > 0 ? 1 : 0;
    }

    public void Print(TextWriter output, TimeSpan elapsed)
    {
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{_seeds} seeds, {_time.TotalHours:F2} simulated hours in {elapsed.TotalMinutes:F1} minutes, {_turns} turns, {_calls} calls, {_revisions} revisions, {_hashes} hashes compared"));
        output.WriteLine($"faults: {string.Join(", ", _faults.Select(static f => $"{f.Key} {f.Value}"))}");
        if (_reached.Count > 0)
            output.WriteLine($"reached: {string.Join(", ", _reached.Select(static each => $"{each.Key}: {each.Value}"))}");
        output.WriteLine($"excused seeds: {string.Join(", ", Excuse.All.Select(excuse => $"{excuse.Name} {_excuses[excuse]}"))}");
        foreach (Excuse excuse in OverusedExcuses)
            output.WriteLine($"OVER ITS CAP of {excuse.CapPercent} %: {excuse.Name}. {excuse.Condition}");
        output.WriteLine(FailedSeeds == 0 ? "findings: none" : $"findings in {FailedSeeds} seeds: {string.Join(", ", _findings.Select(static f => $"{f.Key} {f.Value}"))}");
    }
}
