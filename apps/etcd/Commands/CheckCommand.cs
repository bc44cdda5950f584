using System.ComponentModel;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;
using Etcd.Settings;
using CommandLine = Etcd.Hosting.Configuration.CommandLine;

namespace Etcd.App.Commands;

/// <summary><c>etcd check</c>, which <c>init</c> and <c>join</c> run before they say "Start it".</summary>
internal static class CheckCommand
{
    public static Command<CommandRun> Create() => new Command<CommandRun>
    {
        Use = "check [--config-file FILE | -- [SERVER FLAGS]]",
        Short = """
            Tries a member's encryption key, its archive, the files that its settings name, and its ports unless it is running.
            Without arguments it takes the settings and the user of etcd.service. After -- it takes flags and ETCD_* variables as
            the server does. It creates and deletes one object in the archive; only `etcdctl archive status` can tell whether that
            archive is this cluster's. Exit code 1 if something fails. Warnings, such as for a misspelt setting, do not change it.
            """,
        Run = RunAsync,
    }.With(Flag.Text(MemberSettings.ConfigFile, "", "check the member of this file"));

    /// <param name="configFile">Empty for the service.</param>
    public static Task<CheckReport> CheckAsync(CommandRun run, string configFile) =>
        configFile.Length > 0 ? CheckHereAsync(run, ["--config-file", configFile]) : CheckServiceAsync(run.Interrupted);

    private static async Task RunAsync(CommandRun run)
    {
        run.RejectEmpty(MemberSettings.ConfigFile);
        CheckReport report = await (run.Flags.ArgumentsBeforeDash >= 0 || run.Arguments.Count > 0
            ? CheckHereAsync(run, run.Arguments)
            : CheckAsync(run, run.Flags.Text(MemberSettings.ConfigFile)));
        string verdict =
            $"Found no {(report.WarningLines.Length > 0 ? "other " : "")}problem with its key, files, ports or access to the archive";
        if (!run.WritesJson)
            run.Terminal.Out.Write(report.WarningLines + (report.IsReady ? verdict + ".\n" : report.ProblemLines));
        run.Report(report.WriteTo);
        run.ExitCode = report.IsReady ? ExitCode.Success : ExitCode.Error;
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
        return await StartCheck.RunAsync(parsed.Options, report, run.Interrupted);
    }

    private static async Task<CheckReport> CheckServiceAsync(CancellationToken cancellationToken)
    {
        if (PackagedService.WhyImpossible is { } reason)
        {
            return new CheckReport().WithProblems(
                new BootException(reason, "name the member's settings with --config-file, or its flags after --"));
        }
        try
        {
            ServerLaunch service = FindService(out string[] doubts);
            return UnitCheck.AddFindings(await ServiceTrial.RunAsync(service, cancellationToken), service).WithWarnings(doubts);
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
    private static ServerLaunch FindService(out string[] doubts)
    {
        const string Settings = $"{PackagedService.Folder}/etcd.conf";
        try
        {
            doubts = [];
            return ServerLaunch.FromUnit(ServerLaunch.UsualUnit);
        }
        catch (SettingsException unknown) when (unknown.StartsOtherProgram && Environment.IsPrivilegedProcess && File.Exists(Settings))
        {
            doubts = [$"{unknown.Message}; only {Settings} was checked, as root. Make sure that etcd gets the variables in that file"];
            return ServerLaunch.FromEnvironmentFile(Settings);
        }
    }
}
