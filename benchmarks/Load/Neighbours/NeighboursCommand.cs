using System.Diagnostics;

namespace Etcd.Benchmarks.Load.Neighbours;

/// <summary>One trial of <c>benchmarks/Load/neighbours</c>.</summary>
internal static class NeighboursCommand
{
    private const int MostSlowdown = 2;

    /// <summary>Measures the neighbour, first alone and then beside the mistake, and prints the cells of a row.</summary>
    public static async Task RunAsync(string endpoint, string folder, int seconds, string mistake)
    {
        var cluster = new SharedCluster(endpoint, folder);
        await cluster.EnableAuthAsync();
        using (var careless = new CarelessApplication(cluster))
            await careless.StoreAsync();
        using var neighbour = new Neighbour(cluster);
        await neighbour.PutAsync();
        await neighbour.RunUntilAsync(Task.Delay(TimeSpan.FromSeconds(0.5)));
        double quiet = await neighbour.RunUntilAsync(Task.Delay(TimeSpan.FromSeconds(seconds / 2.0)));

        // The careless application has a process of its own, so that the neighbour does not wait for its threads and collections.
        string[] arguments = ["careless", endpoint, folder, $"{seconds}", mistake];
        using Process process =
            Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments)
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
            })!;
        await process.StandardOutput.ReadLineAsync();
        Task<string> outcome = process.StandardOutput.ReadToEndAsync();
        double beside = await neighbour.RunUntilAsync(outcome);
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"the careless application exited with {process.ExitCode}");

        string failed =
            string.Join(", ", neighbour.Failures.CountBy(static kind => kind).Select(static kind => $"{kind.Value} {kind.Key}"));
        string goal = failed != "" ? "missed: failures"
            : (await outcome).StartsWith("0 /", StringComparison.Ordinal) ? "void: no round was served"
            : beside > MostSlowdown * quiet ? "missed: p99" : "met";
        Console.WriteLine(FormattableString.Invariant(
            $"{(await outcome).Trim()} | {(failed == "" ? "0" : failed)} | {quiet:F1} | {beside:F1} | {goal}"));
    }

    public static async Task MakeMistakeAsync(string endpoint, string folder, int seconds, string mistake)
    {
        using var careless = new CarelessApplication(new SharedCluster(endpoint, folder));
        await careless.ConnectAsync();
        // In real use it runs on another machine, and takes no core from the members or the neighbour.
        using (var lowering = Process.Start("chrt", ["--idle", "--all-tasks", "--pid", "0", $"{Environment.ProcessId}"]))
            await lowering.WaitForExitAsync();
        Console.WriteLine("connected");
        Console.WriteLine((await careless.RunAsync(mistake, TimeSpan.FromSeconds(seconds))).ReplaceLineEndings(" "));
    }
}
