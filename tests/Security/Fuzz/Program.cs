using System.Diagnostics;
using System.Globalization;
using Xunit.Runner.InProc.SystemConsole;

namespace Fuzz;

/// <summary>Runs the tests, or with <c>run MINUTES [target …]</c> the targets side by side, each on a thread of its own.</summary>
internal static class Program
{
    private static readonly TimeSpan s_reportInterval = TimeSpan.FromMinutes(5);

    public static async Task<int> Main(string[] arguments)
    {
        if (arguments is not ["run", var minutes, .. var names])
            return await ConsoleRunner.Run(arguments);
        if (!double.TryParse(minutes, CultureInfo.InvariantCulture, out double duration) || names.FirstOrDefault(static name => !FuzzTarget.All.ContainsKey(name)) is not null)
        {
            await Console.Error.WriteLineAsync($"usage: run MINUTES [target …]; targets: {string.Join(' ', FuzzTarget.All.Keys)}");
            return 2;
        }
        return await RunAsync(TimeSpan.FromMinutes(duration), names.Length > 0 ? names : FuzzTarget.All.Keys);
    }

    private static async Task<int> RunAsync(TimeSpan duration, IEnumerable<string> names)
    {
        long started = Stopwatch.GetTimestamp();
        FuzzRun[] runs = [.. names.Select(static name => new FuzzRun(name, Random.Shared.Next()))];
        Task all = Task.WhenAll(runs.Select(run => run.RunAsync(_ => Stopwatch.GetElapsedTime(started) >= duration)));
        TimeSpan nextReport = s_reportInterval;
        while (!all.IsCompleted && !runs.Any(static run => run.Hangs))
        {
            await Task.WhenAny(all, Task.Delay(TimeSpan.FromSeconds(1)));
            if (Stopwatch.GetElapsedTime(started) < nextReport)
                continue;
            nextReport += s_reportInterval;
            Report(runs, Stopwatch.GetElapsedTime(started));
        }
        Report(runs, Stopwatch.GetElapsedTime(started));
        string[] bugs = [.. runs.Where(static run => run.Failure is not null).Select(static run => run.Failure!), .. runs.Where(static run => run.Hangs).Select(static run => $"hangs: {run.Input}")];
        foreach (string bug in bugs)
            Console.WriteLine(bug);
        return bugs.Length == 0 ? 0 : 1;
    }

    private static void Report(FuzzRun[] runs, TimeSpan elapsed)
    {
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"after {elapsed.TotalMinutes:F1} minutes, {Environment.WorkingSet >> 20} MiB resident"));
        Console.WriteLine("| Target | Inputs | Accepted | Slowest, ms | Largest allocation, KB | Bugs |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|");
        foreach (FuzzRun run in runs)
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {run.Name} | {run.Inputs} | {run.Accepted} | {run.Slowest.TotalMilliseconds:F0} | {run.LargestAllocation >> 10} | {(run.Failure is null ? 0 : 1)} |"));
    }
}
