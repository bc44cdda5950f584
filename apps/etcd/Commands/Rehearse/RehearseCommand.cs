using System.Runtime.InteropServices;
using Etcd.App.Commands.Service;
using Etcd.Cli;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Rehearse;

/// <summary><c>etcd rehearse</c> (docs/start/rehearse.md).</summary>
internal static class RehearseCommand
{
    public const string Snapshot = "snapshot", Duration = "duration", ScratchDirectory = "scratch-dir", GoProgram = "go-program";

    public static Command<CommandRun> Create() => new Command<CommandRun>
    {
        Use = "rehearse [flags] [-- SERVER FLAGS]",
        Short = """
            Tries this server on a copy of the member of Go's etcd that runs on this machine. It checks the settings, replays the
            member's log, compares the result with the member's database, and starts both servers on that result. It changes
            nothing in the cluster, and removes its copy. Exit code 0: ok; 1: a problem or a difference; 2: incomplete.
            """,
        Run = RunAsync,
    }.With(
    [
        .. LaunchFlags.Create(),
        .. MemberClient.Flags(),
        Flag.Text(Snapshot, "", "replay the log over this earlier snapshot of the cluster"),
        Flag.Duration(Duration, TimeSpan.FromSeconds(30), "replay the writes of this time; by default only if the log's start is purged"),
        Flag.Text(ScratchDirectory, "/var/tmp", "keep the copies here; they take twice the size of the database"),
        Flag.Text(GoProgram, "", "the server of Go's etcd to go back to (default: the one that runs)"),
    ]);

    private static async Task RunAsync(CommandRun run)
    {
        run.RejectEmpty(Snapshot, ScratchDirectory, GoProgram);
        if (run.Flags.IsChanged(Snapshot) && run.Flags.IsChanged(Duration))
            throw new UsageException("--snapshot and --duration cannot be set at the same time, choose one");
        if (run.Flags.Duration(Duration) < TimeSpan.Zero || run.Flags.Duration(Duration) > TimeSpan.FromDays(7))
            throw new UsageException("--duration must be between 0 and 168h");
        using var signals = new Interruption { Signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP], IsHandled = true };
        var member = new RunningMember(run);
        if (run.Terminal.IsConsole)
            YieldMemoryToMember();
        RehearsalReport report;
        try
        {
            using var progress = new ProgressLine(run.Terminal, TimeProvider.System);
            report = await new Rehearsal(member, run, progress).RunAsync(signals.Token);
        }
        catch (Exception) when (signals.Token.IsCancellationRequested)
        {
            throw new BootException("the rehearsal was interrupted", "its copy is removed, and the member is unchanged");
        }
        if (!run.WritesJson)
            run.Terminal.Out.Write(report.ToString());
        run.Report(report.WriteTo);
        run.End(report.CommandOutcome);
    }

    /// <summary>If the machine runs out of memory, the kernel ends this process and its children first.</summary>
    private static void YieldMemoryToMember()
    {
        try
        {
            File.WriteAllText("/proc/self/oom_score_adj", "1000");
        }
        catch (Exception denied) when (denied is IOException or UnauthorizedAccessException)
        {
            // Some sandboxes have no such file, or mount it read-only.
        }
    }
}
