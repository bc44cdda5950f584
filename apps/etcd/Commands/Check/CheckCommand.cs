using System.ComponentModel;
using System.Text.Json;
using Etcd.App.Commands.Service;
using Etcd.Cli;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Restarting;
using Etcd.Server.Boot;
using Etcd.Settings;
using CommandLine = Etcd.Hosting.Configuration.CommandLine;

namespace Etcd.App.Commands.Check;

/// <summary><c>etcd check</c>, which <c>init</c> and <c>join</c> run before they say "Start it".</summary>
internal static class CheckCommand
{
    public const string Paths = "paths";

    private const string Unit = "unit";

    public static Command<CommandRun> Create() => new Command<CommandRun>
    {
        Use = "check [--config-file FILE | --unit NAME | -- [SERVER FLAGS]]",
        Short = """
            Says whether a member would start: it tries its encryption key, the files that its settings name, its ports and its archive.
            Without arguments, systemd runs it as it runs etcd.service, and it finds what a reboot would break. The running member
            reports that verdict to `etcdctl member ok-to-stop`. After -- it takes flags and ETCD_* variables as the server does.
            It creates and deletes one object in the archive; only `etcdctl archive status` can tell whether that archive is this
            cluster's. Exit code 1 if something fails. Warnings, such as for a misspelt setting, do not change it.
            """,
        Run = RunAsync,
    }.With(
        Flag.Text(MemberSettings.ConfigFile, "", "check the member of this file"),
        Flag.Text(Unit, ServerLaunch.UsualUnit, "check the member of this systemd unit"),
        Flag.Bool(Paths, value: false, "try nothing: print the data directory, and the paths that the unit hides or makes read-only"));

    /// <param name="configFile">Empty for the service.</param>
    public static Task<CheckReport> CheckAsync(CommandRun run, string configFile, string unit = ServerLaunch.UsualUnit) =>
        configFile.Length > 0 ? CheckHereAsync(run, ["--config-file", configFile]) : CheckServiceAsync(unit, run.Interrupted);

    private static async Task RunAsync(CommandRun run)
    {
        run.RejectEmpty(MemberSettings.ConfigFile, Unit);
        if (run.Flags.IsChanged(Unit) && (run.Flags.IsChanged(MemberSettings.ConfigFile) || run.Arguments.Count > 0))
            throw new UsageException("--unit cannot be used with --config-file or the server's flags");
        if (run.Flags.IsOn(Paths))
        {
            PrintPaths(run);
            return;
        }
        CheckReport report = await (run.Flags.ArgumentsBeforeDash >= 0 || run.Arguments.Count > 0
            ? CheckHereAsync(run, run.Arguments)
            : CheckAsync(run, run.Flags.Text(MemberSettings.ConfigFile), run.Flags.Text(Unit)));
        string verdict =
            $"Found no {(report.WarningLines.Length > 0 ? "other " : "")}problem with its key, files, ports or access to the archive";
        // The packages look for this line.
        string restart = report.Problems.All(static each => each.Need == NextBoot.Reboot) ? "A restart without a reboot would work.\n" : "";
        if (!run.WritesJson)
            run.Terminal.Out.Write(report.WarningLines + (report.IsReady ? verdict + ".\n" : report.ProblemLines + restart));
        run.Report(report.WriteTo);
        run.End(report.IsReady ? CommandOutcome.Done : CommandOutcome.Failed());
    }

    /// <summary>packaging/check-data reads these lines. A unit that starts a script counts with its variables alone.</summary>
    private static void PrintPaths(CommandRun run)
    {
        if (run.Arguments.Count > 0 || run.WritesJson)
            throw new UsageException("--paths cannot be used with --write-out=json or the server's flags");
        ServerLaunch launch = run.Flags.Text(MemberSettings.ConfigFile) is [_, ..] file
            ? ServerLaunch.FromConfigFile(file, run.Terminal.Environment)
            : ServerLaunch.FromUnitFiles(UnitFiles.Ask(run.Flags.Text(Unit)), admitsScript: true).WithoutPlaceholders();
        ParsedCommandLine parsed = launch.Parse(out _);
        run.Terminal.Out.WriteLine($"data-dir {launch.PathOf(parsed.Options.Member.DataDirectory)}");
        foreach (ClosedPath closed in LostSettingsCheck.FindClosedPaths(launch, parsed.Options))
            run.Terminal.Out.WriteLine($"{(closed.IsHidden ? "hidden" : "read-only")} {closed.Name} {closed.Path}");
        if (parsed.Failure is { } mistake)
            throw new SettingsException(mistake);
        if (launch.StartsScript)
            run.End(CommandOutcome.Incomplete("the unit starts another program, so only its variables were read"));
    }

    private static async Task<CheckReport> CheckHereAsync(CommandRun run, IReadOnlyList<string> arguments)
    {
        ParsedCommandLine parsed = CommandLine.Parse(arguments, run.Terminal.Environment);
        CheckReport report = new CheckReport().WithWarnings(parsed.Warnings);
        if (parsed.Failure is { } mistake)
            return report.WithProblems(new BootException(mistake, "correct the settings"));
        try
        {
            if (run.Terminal.IsConsole)
                MemberVariables.Load(parsed.Options);
        }
        catch (BootException problem)
        {
            return report.WithProblems(problem);
        }
        return await InProcessCheck.RunAsync(parsed.Options, report, run.Interrupted);
    }

    private static async Task<CheckReport> CheckServiceAsync(string unit, CancellationToken cancellationToken)
    {
        if (PackagedService.WhyImpossible is { } reason)
        {
            return new CheckReport().WithProblems(
                new BootException(reason, "name the member's settings with --config-file, or its flags after --"));
        }
        try
        {
            return await CheckUnitAsync(unit, cancellationToken);
        }
        catch (Exception failure) when (failure is Win32Exception or SettingsException or JsonException)
        {
            return new CheckReport().WithProblems(new BootException(
                $"cannot check the service: {failure.Message}",
                Environment.IsPrivilegedProcess
                    ? "correct that, or as the service's user run `etcd check` with --config-file, or with the server's flags after --"
                    : "run `etcd check` as root, or give it --config-file or the server's flags"));
        }
    }

    /// <summary>For a unit that starts a script or a container, the settings that <c>init</c> or <c>join</c> wrote stand in.</summary>
    private static async Task<CheckReport> CheckUnitAsync(string unit, CancellationToken cancellationToken)
    {
        const string Settings = $"{PackagedService.Folder}/etcd.conf";
        try
        {
            return await ServiceVerdict.RunAndRecordAsync(unit, cancellationToken);
        }
        catch (SettingsException unknown)
            when (unknown.StartsOtherProgram && unit == ServerLaunch.UsualUnit && Environment.IsPrivilegedProcess && File.Exists(Settings))
        {
            return (await ServiceVerdict.RunAsync(ServerLaunch.FromEnvironmentFile(Settings), cancellationToken)).WithWarnings(
                [$"{unknown.Message}; only {Settings} was checked, as root. Make sure that etcd gets the variables in that file"]);
        }
    }
}
