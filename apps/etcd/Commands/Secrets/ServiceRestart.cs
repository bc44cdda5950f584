using System.Diagnostics;
using Etcd.Cli;
using Etcd.Foundation.Platform;
using Etcd.Settings;

namespace Etcd.App.Commands.Secrets;

/// <summary>Restarts the packaged service, if its cluster can do without the member.</summary>
internal static class ServiceRestart
{
    /// <summary>The member that was restarted before this one may still be catching up.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30), s_pause = TimeSpan.FromSeconds(2);

    /// <returns>Whether it has done so. It prints the reason otherwise.</returns>
    public static async Task<bool> RunAsync(string member, CommandRun run)
    {
        bool isRunning = MemberProcess.FindIn(ServerLaunch.UsualUnit) is not null;
        if (isRunning && await FindObjectionAsync(member, run.Interrupted) is { } objection)
        {
            run.Terminal.Out.WriteLine($"It was not restarted: {objection}\nWhen the cluster can do without it: systemctl restart etcd");
            return false;
        }
        // A stopped member may belong to a stopped cluster, and is ready only when most members run.
        ProgramResult restart = await Programs.RunAsync(
            Programs.Prepare("systemctl", ["restart", .. isRunning ? (string[])[] : ["--no-block"], ServerLaunch.UsualUnit]), [], run.Interrupted);
        run.Terminal.Out.WriteLine(restart.ExitCode != 0 ? $"The restart has failed: {restart.Error}" : isRunning ? "Restarted." : "Starting.");
        return restart.ExitCode == 0;
    }

    private static async Task<string?> FindObjectionAsync(string member, CancellationToken cancellationToken)
    {
        for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(s_pause, cancellationToken))
        {
            ProgramResult verdict = await Programs.RunAsync(Ask(member), [], cancellationToken);
            if (verdict.ExitCode == ExitCode.Success)
                return null;
            string reason = $"{verdict.Text} {verdict.Error}".Trim();
            // A cluster of one or two never has a member to spare.
            if (Stopwatch.GetElapsedTime(began) > s_patience || reason.Contains("would be left, and", StringComparison.Ordinal))
                return reason;
        }
    }

    /// <summary>A managed member has root's settings for etcdctl in a file. For another, the caller's variables count.</summary>
    private static ProcessStartInfo Ask(string member)
    {
        const string Settings = $"{PackagedService.Folder}/etcdctl.env";
        ProcessStartInfo start = Programs.Prepare(Programs.OfThisPackage("etcdctl"), "member", "ok-to-stop", "--", member);
        if (!File.Exists(Settings))
            return start;
        ProcessStartInfo shell = Programs.Prepare("/bin/sh", ["-c", $". {Settings}; exec \"$@\"", "sh", start.FileName, .. start.ArgumentList]);
        foreach (string name in shell.Environment.Keys.Where(static name => name.StartsWith("ETCDCTL_", StringComparison.Ordinal)).ToArray())
            shell.Environment.Remove(name);
        return shell;
    }
}
