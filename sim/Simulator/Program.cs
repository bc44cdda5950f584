using System.Diagnostics;
using System.Globalization;
using Etcd.Simulation.Pods;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation;

/// <summary><c>./dev sim</c>.</summary>
internal static class Program
{
    private const int Failed = 1, Usage = 2;
    private const ulong SeedsPerCollection = 20;

    public static int Main(string[] arguments)
    {
        if (Arguments.Parse(arguments, Console.Error) is not { } parsed)
            return Usage;
        if (parsed.RunsPods)
            return PodBatch.Run(parsed, Console.Out) ? 0 : Failed;
        return parsed.Seed is { } seed ? Replay(parsed, seed) : RunMany(parsed);
    }

    /// <summary>Stops at the first run that fails or differs, so that the trace file holds that run.</summary>
    private static int Replay(Arguments arguments, ulong seed)
    {
        RunResult first = RunOnce(arguments, seed), last = first;
        bool HasPassed() => last.Findings.Count == 0 && last.TraceHash == first.TraceHash;
        for (int run = 1; run < arguments.Times && HasPassed(); run++)
            last = RunOnce(arguments, seed);
        return HasPassed() ? 0 : Failed;
    }

    private static RunResult RunOnce(Arguments arguments, ulong seed)
    {
        RunPlan plan = arguments.PlanFor(seed);
        RunResult result;
        if (arguments.TraceFile is { } path)
        {
            using var text = new StreamWriter(path);
            result = ClusterRun.Run(plan, text);
        }
        else
        {
            result = ClusterRun.Run(plan);
        }
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"seed {seed}: trace {result.TraceHash:x16}, {result.Time.TotalSeconds:F1} s simulated, {result.Turns} turns, "
            + $"{result.Calls.Values.Sum()} calls, {result.Revisions} revisions, {result.Faults.Values.Sum()} faults"));
        foreach (Finding finding in result.Findings)
            Console.WriteLine($"FOUND {finding.Check}: {finding.Words}");
        return result;
    }

    private static int RunMany(Arguments arguments)
    {
        var report = new BatchReport();
        var watch = Stopwatch.StartNew();
        ulong done = 0;
        foreach (RunPlan plan in arguments.Plans().TakeWhile(_ => arguments.Goes(done, watch.Elapsed)))
        {
            RunResult result = ClusterRun.Run(plan);
            report.Add(result);
            if (++done % SeedsPerCollection == 0)
                GC.Collect(); // Maps of killed members are memory that the collector does not count, gigabytes of addresses each.
            if (result.Findings.Count == 0)
                continue;
            Console.WriteLine($"seed {plan.Seed} FOUND {result.Findings[0].Check}: {result.Findings[0].Words}");
            Console.WriteLine($"  replay: {result.Plan.Command}");
            if (arguments.Shrinks)
                Console.WriteLine($"  shrunk: {Shrinker.Shrink(result).Command}");
            if (arguments.StopsAtFirst)
                break;
        }
        report.Print(Console.Out, watch.Elapsed);
        return report.HasPassed ? 0 : Failed;
    }
}
