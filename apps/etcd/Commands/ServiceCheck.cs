using Etcd.Foundation.Health;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Restarting;
using Etcd.Settings;

namespace Etcd.App.Commands;

/// <summary>The verdict on the next start of a service, for <c>etcd check</c>, <c>init</c>, <c>join</c>, <c>rehearse</c>, <c>secret</c> and
/// the packages.</summary>
internal static class ServiceCheck
{
    /// <exception cref="SettingsException">A file is unreadable, or the trial has reported nothing.</exception>
    public static async Task<CheckReport> RunAsync(ServerLaunch service, CancellationToken cancellationToken)
    {
        using var trial = new ServiceTrial(service);
        CheckReport report = UnitCheck.AddFindings(await trial.RunAsync(cancellationToken), service);
        if (service.Unit is not { } unit)
            return report;
        bool isRunning = MemberProcess.FindIn(unit.Name) is not null;
        List<StartFinding> ofBoot = new NextBoot(unit.Files, PathsOf(service), isRunning).Judge();
        // The trial has named the credentials that are missing.
        return report.WithFindings(ofBoot.Where(finding => finding.Problem.Level != HealthLevel.Error || report.WouldStart))
            .WithWarnings(isRunning ? FindUnloadedChanges(unit.Name) : []);
    }

    /// <summary>Also tells the running member the verdict, for <c>ok-to-stop</c> and doctor.</summary>
    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public static async Task<CheckReport> RunAndRecordAsync(string unit, CancellationToken cancellationToken)
    {
        var files = UnitFiles.Open(unit);
        var stamps = new UnitStamps(files);
        CheckReport report = await RunAsync(ServerLaunch.FromUnitFiles(files), cancellationToken);
        if (Environment.IsPrivilegedProcess)
            stamps.Record(report.WouldStart ? true : report.Problems.Any(static each => each.Need == CheckReport.Systemd) ? false : null);
        return report;
    }

    private static string[] PathsOf(ServerLaunch service)
    {
        try
        {
            return [.. NextBoot.PathsOf(service.Parse(out _).Options, service.Variables.GetValueOrDefault).Select(service.PathOf)];
        }
        catch (SettingsException)
        {
            return []; // The trial reports a config file that cannot be used.
        }
    }

    /// <summary>A reboot reads the unit's files, but a restart uses what systemd has loaded.</summary>
    private static string[] FindUnloadedChanges(string unit) =>
        Programs.Run(Programs.Prepare("systemctl", "show", "--value", "--property=NeedDaemonReload", unit)).Text == "yes"
            ? [$"systemd has not loaded the latest changes to {unit}; before a restart, run: systemctl daemon-reload"]
            : [];
}
