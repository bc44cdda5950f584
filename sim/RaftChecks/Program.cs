using System.Diagnostics;
using System.Globalization;
using Etcd.RaftChecks.Exploring;
using Etcd.RaftChecks.Schedules;

namespace Etcd.RaftChecks;

/// <summary><c>./dev sim raft</c> and <c>./dev sim explore</c>.</summary>
internal static class Program
{
    private const int Failed = 1, Usage = 2;

    public static int Main(string[] words)
    {
        if (Arguments.Parse(words, Console.Error) is not { } arguments)
            return Usage;
        var clock = Stopwatch.StartNew();
        ulong done = 0, unfinished = 0;
        for (; arguments.Seeds is { } count ? done < count : clock.Elapsed.TotalMinutes < arguments.Minutes; done++)
        {
            ulong seed = arguments.FirstSeed + done;
            TextWriter? trace = arguments.IsReplay ? Console.Out : null;
            (bool isFinished, string? failure) = arguments.Explores ? Explore(seed, trace) : RunSchedule(seed, trace);
            if (failure is not null)
            {
                Console.WriteLine($"\nseed {seed} FOUND {failure}\n  replay: ./dev sim {words[0]} --seed {seed}");
                return Failed;
            }
            unfinished += isFinished ? 0u : 1;
        }
        string limit = arguments.Explores ? "stopped at the limit of states" : "ended at a known limit of Raft";
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{words[0]}: no finding in {done} seeds from {arguments.FirstSeed}, {clock.Elapsed.TotalSeconds:F0} s; {unfinished} {limit}"));
        return 0;
    }

    private static (bool IsFinished, string? Failure) RunSchedule(ulong seed, TextWriter? trace)
    {
        var run = new RandomRun(seed, trace: trace);
        try
        {
            return (run.Run(), null);
        }
        catch (Exception failure)
        {
            return (false, $"{(trace is null ? failure.Message : failure)}\n{run.Cluster}");
        }
    }

    private static (bool IsFinished, string? Failure) Explore(ulong seed, TextWriter? trace)
    {
        var bounds = Bounds.Draw(seed);
        try
        {
            Exploration result = new Explorer(bounds).Run();
            trace?.WriteLine($"{bounds}, {bounds.Options}: {result.States} states, all orders of up to {result.Depth} steps");
            return (result.IsComplete, result.Failure);
        }
        catch (Exception failure)
        {
            return (false, $"{failure.Message}\non the way to {bounds}, {bounds.Options}");
        }
    }
}
