using Etcd.App.Commands.Service;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Restarting;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>The verdict on the next start of a service, for <c>etcd check</c>, <c>init</c>, <c>join</c>, <c>rehearse</c>, <c>secret</c> and
/// the packages.</summary>
internal static class ServiceVerdict
{
    /// <exception cref="SettingsException">A file is unreadable, or the trial has reported nothing.</exception>
    public static async Task<CheckReport> RunAsync(ServerLaunch service, CancellationToken cancellationToken)
    {
        using var trial = new TrialProcess(service);
        CheckReport report = await trial.RunAsync(cancellationToken);
        if (service.Unit is not { Files: var unit })
            return report;
        RunningProcess? member = MemberProcess.FindIn(unit.Name);
        ParsedCommandLine? parsed = TryParse(service);
        report = UnitSlips.AddFindings(LostSettingsCheck.AddFindings(report, service, parsed?.Options), service.Unit);
        ServerOptions? options = parsed is { Failure: null } ? parsed.Options : null;
        IEnumerable<string> paths = options is null ? [] : NextBoot.PathsOf(options, service.Variables.GetValueOrDefault);
        // The trial has named the files whose lack has stopped it.
        bool hasFailed = !report.WouldStart;
        report = report.WithFindings(new NextBoot(unit, paths.Select(service.PathOf), isRunning: member is not null).Judge()
            .Where(finding => finding.Problem.Level != Severity.Error || !hasFailed));
        report = UntriedCommands.AddFindings(report, service);
        if (Environment.IsPrivilegedProcess)
            report = report.WithProblems(CheckReport.Systemd, FindRejection(unit));
        if (!UnitFiles.HasSystemd || !Environment.IsPrivilegedProcess)
            return report;
        if (!hasFailed && member is not null && options is not null)
            report = report.WithProblems("data", FindOtherData(member, service.PathOf(options.Member.DatabasePath)));
        string[] data = options is null ? [] : [service.PathOf(options.Member.DataDirectory), service.PathOf(options.Member.WalDirectory)];
        return RunningSystemdCheck.AddFindings(report, unit, data.Where(static path => path.Length > 0), member is not null);
    }

    /// <summary>Also tells the running member the verdict, for <c>ok-to-stop</c> and doctor.</summary>
    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public static async Task<CheckReport> RunAndRecordAsync(string unit, CancellationToken cancellationToken)
    {
        // The member compares them with the files that it finds without asking systemd.
        var stamps = new UnitStamps(UnitFiles.Open(unit));
        var files = UnitFiles.Ask(unit);
        CheckReport report = await RunAsync(ServerLaunch.FromUnitFiles(files), cancellationToken);
        if (Environment.IsPrivilegedProcess)
        {
            stamps.Record(
                report.Problems.Any(static each => each.Need == CheckReport.Systemd) ? RecordedVerdict.Broken
                : !report.IsReady ? RecordedVerdict.None
                : HasNewSecrets(files) ? RecordedVerdict.PassedWithNewSecrets
                : RecordedVerdict.Passed);
        }
        return report;
    }

    /// <returns>Null if the config file is unreadable, which the trial reports, or if only systemd knows a value.</returns>
    private static ParsedCommandLine? TryParse(ServerLaunch service)
    {
        try
        {
            return service.WithoutPlaceholders().Parse(out _);
        }
        catch (SettingsException)
        {
            return null;
        }
    }

    /// <summary>An image is often built with its services masked.</summary>
    private static IEnumerable<BootException> FindRejection(UnitFiles unit)
    {
        if ((UnitFiles.HasSystemd || !unit.IsMasked) && SystemdAnalyzer.FindObjections(unit) is [_, ..] lines)
        {
            yield return new BootException(
                $"systemd would not start the unit: {string.Join("; ", lines)}",
                unit.IsMasked ? SystemdService.Command("unmask", unit.Name)
                    : $"correct that with `{SystemdService.Command("edit", unit.Name)}`");
        }
    }

    /// <summary>The trial has seen data there, which may be an old copy.</summary>
    private static IEnumerable<BootException> FindOtherData(RunningProcess member, string database)
    {
        string asMemberSees = $"{member.Folder}/root{database}";
        if (File.Exists(asMemberSees) && RealFileSystem.Instance.FindLockHolder(asMemberSees) is null)
        {
            yield return new BootException(
                $"the running member does not use {database}, with which its next start would go on",
                "do not stop it; undo the change of its settings, the move or the mount");
        }
    }

    private static bool HasNewSecrets(UnitFiles unit) => unit.Credentials.Where(static each => each.IsEncrypted).Any(credential =>
        Path.Join(unit.CredentialFolder, credential.Name) is var inUse && File.Exists(inUse)
        && !credential.Holds(File.ReadAllBytes(inUse)));
}
