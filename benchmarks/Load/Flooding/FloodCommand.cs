using System.Runtime.InteropServices;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary><c>benchmarks/Load/floods</c>: one run after the other, and a table row for each.</summary>
internal static class FloodCommand
{
    /// <returns>The exit status: 1 if a run failed, 2 for wrong arguments.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is ["--list" or "--help" or "-h"])
        {
            string names = string.Join('\n', Floods.Kinds.Select(static kind => kind.Name));
            Console.WriteLine(arguments[0] == "--list" ? names : FloodOptions.Usage);
            return 0;
        }
        FloodOptions options;
        try
        {
            options = FloodOptions.Parse(arguments);
            if (!File.Exists(options.Server))
                throw new FormatException($"{options.Server} is missing; run ./dev publish, or name a server with --server");
        }
        catch (FormatException wrong)
        {
            await Console.Error.WriteLineAsync($"floods: {wrong.Message}\n\n{FloodOptions.Usage}");
            return 2;
        }

        Console.WriteLine(
            $"{options.Members} member(s) with {options.MemoryBytes >> 20} MB each; load × {options.Scale} on "
            + $"{(options.IsAtFollower ? "a follower" : "the leader")} for {options.Length.TotalSeconds} s. Memory is the peak, in MB.\n");
        Console.WriteLine("| Floods | Served / waiting / rejected | Small puts | Longest wait, ms "
            + "| Accounted | Largest use | Live heap | Resident | Result |");
        Console.WriteLine("|---|---|---:|---:|---:|---|---:|---:|---|");
        bool hasFailed = false;
        foreach (FloodKind[] kinds in options.Runs)
        {
            using var run = new FloodRun(options, kinds);
            // The signal's default action ends this process, and would leave the members running.
            using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => run.Dispose());
            using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => run.Dispose());
            await run.RunAsync();
            Console.WriteLine(run.Row());
            hasFailed |= run.HasFailed;
        }
        return hasFailed ? 1 : 0;
    }
}
