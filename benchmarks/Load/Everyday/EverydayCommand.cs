using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>One case of <c>benchmarks/Load/everyday</c> or <c>quiet</c>: warms up, runs the load, and prints its cost.</summary>
internal static class EverydayCommand
{
    private static readonly TimeSpan s_warmUp = TimeSpan.FromSeconds(0.5);

    /// <summary>The first of the <paramref name="processes"/> is the leader.</summary>
    public static int Run(string[] endpoints, string load, int seconds, string[] processes)
    {
        int[] members = [.. processes.Select(static id => int.Parse(id, CultureInfo.InvariantCulture))];
        try
        {
            if (load == "idle")
                MeasureIdle(TimeSpan.FromSeconds(seconds), members);
            else
                MeasureLoad(endpoints, load, TimeSpan.FromSeconds(seconds), members);
            return 0;
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            Console.Error.WriteLine($"everyday: {load}: {failure.Message}");
            return 1;
        }
    }

    private static void MeasureIdle(TimeSpan duration, int[] members)
    {
        long connections = ProcessUsage.CountConnections();
        (ProcessUsage[] used, TimeSpan elapsed) = Measure(Thread.Sleep, duration, members);
        Print("connections_per_second", (ProcessUsage.CountConnections() - connections) / (elapsed + s_warmUp).TotalSeconds);
        PrintUsage(used, elapsed.TotalSeconds, "_per_second");
    }

    private static void MeasureLoad(string[] endpoints, string load, TimeSpan duration, int[] members)
    {
        using Workload workload = load switch
        {
            "paced" => new PacedPuts(endpoints, burst: 1, watched: false),
            "bursts" => new PacedPuts(endpoints, burst: 5, watched: false),
            "watched" => new PacedPuts(endpoints, burst: 1, watched: true),
            "trickle" => new PacedPuts(endpoints, burst: 1, watched: false, perSecond: 10, valueBytes: 1024),
            "connect" => new NewConnections(endpoints[0]),
            "put" => WaitingClients.Putting(endpoints[0]),
            "get" => WaitingClients.Getting(endpoints[0]),
            "txn" => WaitingClients.Updating(endpoints, 100),
            _ => throw new ArgumentException($"unknown load {load}", nameof(load)),
        };
        Libc.WakePunctually();
        (ProcessUsage[] used, TimeSpan elapsed) = Measure(workload.Run, duration, members);
        workload.PrintFigures();
        Print("rate", workload.Latencies.Count / elapsed.TotalSeconds);
        if (load == "trickle")
            PrintUsage(used, elapsed.TotalSeconds, "_per_second");
        else
            PrintUsage(used, workload.Latencies.Count, "");
    }

    private static (ProcessUsage[] Used, TimeSpan Elapsed) Measure(Action<TimeSpan> run, TimeSpan duration, int[] members)
    {
        ProcessUsage.Read(members[0]); // Compiles it, so that the pause after the warm-up is short.
        run(s_warmUp);
        ProcessUsage[] before = [.. members.Select(ProcessUsage.Read)];
        long started = Stopwatch.GetTimestamp();
        run(duration);
        TimeSpan elapsed = Stopwatch.GetElapsedTime(started);
        ProcessUsage[] after = [.. members.Select(ProcessUsage.Read)];
        return ([.. after.Select((usage, i) => usage.Since(before[i]))], elapsed);
    }

    private static void PrintUsage(ProcessUsage[] members, double divisor, string suffix)
    {
        Print("cpu" + suffix, members.Sum(static member => member.CpuNanoseconds) / 1e3 / divisor);
        Print("switches" + suffix, members.Sum(static member => member.Switches) / divisor);
        Print("disk" + suffix, members.Sum(static member => member.DiskBytes) / 1e3 / divisor);
        Print("resident", members.Sum(static member => member.ResidentBytes) / 1e6);
        PrintThreads("leader", members[0], 1, divisor);
        foreach (ProcessUsage follower in members[1..])
            PrintThreads("follower", follower, 1.0 / (members.Length - 1), divisor);
    }

    /// <summary>A line for each name: threads, their CPU, that of the busiest, switches. A role's lines add up to its mean.</summary>
    private static void PrintThreads(string role, ProcessUsage member, double share, double divisor)
    {
        foreach (IGrouping<string, ThreadUsage> named in member.Threads.Values.GroupBy(static one => one.Name, StringComparer.Ordinal))
        {
            double[] figures =
            [
                named.Count(),
                named.Sum(static thread => thread.CpuNanoseconds) / 1e3 / divisor,
                named.Max(static thread => thread.CpuNanoseconds) / 1e3 / divisor,
                named.Sum(static thread => thread.Switches) / divisor,
            ];
            IEnumerable<string> columns = figures.Select(figure => (figure * share).ToString("F4", CultureInfo.InvariantCulture));
            Console.WriteLine($"thread\t{role}\t{named.Key}\t{string.Join('\t', columns)}");
        }
    }
}
