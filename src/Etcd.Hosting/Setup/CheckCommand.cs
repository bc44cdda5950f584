using System.ComponentModel;
using System.Diagnostics;
using Etcd.Cli;
using Etcd.Hosting.Configuration;
using Etcd.Restoring;
using Etcd.Server.Boot;
using Etcd.Settings;
using CommandLine = Etcd.Hosting.Configuration.CommandLine;

namespace Etcd.Hosting.Setup;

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
            archive is this cluster's. Exit code 1 if something fails.
            """,
        Run = RunAsync,
    }.With(Flag.Text(MemberSettings.ConfigFile, "", "check the member of this file"));

    /// <param name="configFile">Empty for the service.</param>
    /// <returns>Lines for the operator; empty if all works.</returns>
    public static Task<string> FindProblemsAsync(CommandRun run, string configFile) =>
        configFile.Length > 0 ? CheckHereAsync(run, ["--config-file", configFile]) : CheckServiceAsync(run.Interrupted);

    public static string Describe(BootException problem) => $"  problem  {problem.Message}\n  fix      {problem.Cure}\n";

    private static async Task RunAsync(CommandRun run)
    {
        run.RejectEmpty(MemberSettings.ConfigFile);
        string problems = await (run.Flags.ArgumentsBeforeDash >= 0 || run.Arguments.Count > 0
            ? CheckHereAsync(run, run.Arguments)
            : FindProblemsAsync(run, run.Flags.Text(MemberSettings.ConfigFile)));
        run.Terminal.Out.Write(problems.Length > 0 ? problems : "Found no problem with its key, files, ports or access to the archive.\n");
        run.ExitCode = problems.Length > 0 ? ExitCode.Error : ExitCode.Success;
    }

    private static async Task<string> CheckHereAsync(CommandRun run, IReadOnlyList<string> arguments)
    {
        ParsedCommandLine parsed = CommandLine.Parse(arguments, run.Terminal.Environment);
        if (parsed.Failure is { } mistake)
            return Describe(new BootException(mistake, "correct the settings"));
        LocalMember.UseVariables(parsed.Options.Variables, run.Terminal);
        return string.Concat((await StartCheck.RunAsync(parsed.Options, run.Interrupted)).Select(Describe));
    }

    /// <summary>In another process, because root's shell has rights, files and variables that the service lacks.</summary>
    private static async Task<string> CheckServiceAsync(CancellationToken cancellationToken)
    {
        try
        {
            var service = ServerLaunch.FromUnit(ServerLaunch.UsualUnit);
            using Process check = StartAs(service);
            string output = await check.StandardOutput.ReadToEndAsync(cancellationToken);
            await check.WaitForExitAsync(cancellationToken);
            return FindHiddenPaths(service) + (check.ExitCode == 0 ? "" : output.Length > 0 ? output : NotRun($"exit {check.ExitCode}"));
        }
        catch (Exception failure) when (failure is Win32Exception or SettingsException)
        {
            return NotRun(failure.Message);
        }

        static string NotRun(string cause) => Describe(new BootException(
            $"cannot check the service: {cause}", "run `etcd check` as root, or give it --config-file or the server's flags"));
    }

    private static Process StartAs(ServerLaunch service)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, ["check", "--", .. service.Arguments])
        {
            UserName = service.Unit!.User,
            WorkingDirectory = Directory.Exists(service.WorkingDirectory) ? service.WorkingDirectory : "/",
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        foreach (string name in start.Environment.Keys.Except(["PATH", "DOTNET_ROOT"]).ToArray())
            start.Environment.Remove(name);
        foreach ((string name, string value) in service.Variables)
            start.Environment[name] = value;
        return Process.Start(start)!;
    }

    /// <summary>That process is not in the unit's sandbox.</summary>
    private static string FindHiddenPaths(ServerLaunch service) => string.Concat(service.Variables
        .Where(each => (ServiceVariables.Paths.Contains(each.Key) || each.Key.StartsWith("ETCD_", StringComparison.Ordinal))
            && each.Value.Split(',', ':', '=').Any(part => part.StartsWith('/') && service.Unit!.Hides(Path.GetFullPath(part))))
        .Select(static each => Describe(new BootException(
            $"{each.Key} names a path that the service's sandbox hides", "move it out of /home, /root and /tmp"))));
}
