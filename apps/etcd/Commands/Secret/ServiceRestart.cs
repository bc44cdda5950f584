using System.Diagnostics;
using Etcd.Cli;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Settings;

namespace Etcd.App.Commands.Secret;

/// <summary>Restarts the packaged service, if its cluster can do without the member.</summary>
internal static class ServiceRestart
{
    /// <summary>The member that was restarted before this one may still be catching up.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30), s_pause = TimeSpan.FromSeconds(2);

    /// <returns>Whether it has done so. It prints the reason otherwise.</returns>
    public static async Task<bool> RunAsync(string member, bool isRunning, CommandRun run)
    {
        if (isRunning && await FindObjectionAsync(member, run.Interrupted) is { } objection)
        {
            run.Terminal.Out.WriteLine(
                $"It was not restarted: {objection}\nWhen the cluster can do without it: {SystemdService.Command("restart")}");
            return false;
        }
        // A stopped member may belong to a stopped cluster, and is ready only when most members run.
        string[] arguments = isRunning ? ["restart", ServerLaunch.UsualUnit] : ["restart", "--no-block", ServerLaunch.UsualUnit];
        ProgramResult restart = await Programs.RunAsync(Programs.Prepare("systemctl", arguments), [], run.Interrupted);
        run.Terminal.Out.WriteLine(
            restart.ExitCode != 0 ? $"The restart has failed: {restart.Error}" : isRunning ? "Restarted." : "Starting.");
        return restart.ExitCode == 0;
    }

    private static async Task<string?> FindObjectionAsync(string member, CancellationToken cancellationToken)
    {
        for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(s_pause, cancellationToken))
        {
            string? objection = await LocalEtcdctl.FindObjectionAsync(["member", "ok-to-stop", "--", member], cancellationToken);
            // A cluster of one or two never has a member to spare.
            bool isFinal = objection is null || objection.Contains("would be left, and", StringComparison.Ordinal);
            if (isFinal || Stopwatch.GetElapsedTime(began) > s_patience)
                return objection;
        }
    }
}
