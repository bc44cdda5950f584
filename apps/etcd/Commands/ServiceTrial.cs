using System.Diagnostics;
using Etcd.Foundation.Platform;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands;

/// <summary>Runs <see cref="StartCheck"/> in another process that is set up like the service, because root's shell has rights, files and
/// variables that the service lacks.</summary>
internal static class ServiceTrial
{
    private const string SystemdRun = "/usr/bin/systemd-run", Credentials = "credentials";

    /// <summary>The exit codes with which systemd says that it could not set up that part of a unit (systemd.exec(5)).</summary>
    private static readonly Dictionary<int, string> s_setupFailures =
        new() { [218] = "capabilities", [226] = "sandbox", [243] = Credentials };

    /// <exception cref="SettingsException">The process has reported nothing.</exception>
    public static async Task<CheckReport> RunAsync(ServerLaunch service, CancellationToken cancellationToken)
    {
        if (await TryAsUnitAsync(service, cancellationToken) is { } report)
            return report;
        (string output, int exitCode) = await RunAsync(AsUser(service), cancellationToken);
        return output.Length > 0 ? CheckReport.Parse(output) : throw new SettingsException($"exit {exitCode}");
    }

    /// <summary>Lets systemd run the trial as a transient unit with the service's sandbox, capabilities and credentials.</summary>
    /// <returns>Null if systemd does not run, or cannot start this program.</returns>
    private static async Task<CheckReport?> TryAsUnitAsync(ServerLaunch service, CancellationToken cancellationToken)
    {
        bool hasSystemd = Environment.IsPrivilegedProcess && Directory.Exists("/run/systemd/system") && File.Exists(SystemdRun);
        if (!hasSystemd || service.Unit is not { ExecutionSettings: { } settings } unit)
            return null;
        string name = $"etcd-check-{Environment.ProcessId}.service", credentials = $"/run/credentials/{name}/";
        IEnumerable<string> words =
        [
            "--quiet", "--pipe", "--wait", "--collect", $"--unit={name}", .. settings.Select(static setting => $"--property={setting}"),
            "--", .. CommandFor(service).Select(static word => word.Replace("$", "$$", StringComparison.Ordinal)),
        ];
        var start = new ProcessStartInfo(SystemdRun, words.Select(word => word.Replace("%d/", credentials, StringComparison.Ordinal)))
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        (string output, int exitCode) = await RunAsync(start, cancellationToken);
        if (!s_setupFailures.TryGetValue(exitCode, out string? part))
            return output.Length > 0 ? CheckReport.Parse(output) : null;
        if (part == Credentials && FindBrokenCredentials(unit) is [_, ..] broken)
            return new CheckReport().WithProblems(broken);
        return new CheckReport().WithProblems(new BootException(
            $"systemd cannot set up the {part} of {unit.Name}", $"correct what its log names: journalctl --unit={name}"));
    }

    /// <summary>systemd's own log does not say which one it cannot decrypt.</summary>
    private static List<BootException> FindBrokenCredentials(ServiceUnit unit)
    {
        List<BootException> broken = [];
        foreach (UnitCredential credential in ServiceUnit.ListCredentials(unit.Name).Where(static each => each.IsEncrypted))
        {
            try
            {
                credential.Decrypt();
            }
            catch (SettingsException failure)
            {
                broken.Add(new(failure.Message, credential.HowToChange()));
            }
        }
        return broken;
    }

    private static async Task<(string Output, int ExitCode)> RunAsync(ProcessStartInfo start, CancellationToken cancellationToken)
    {
        start.RedirectStandardOutput = true;
        using Process trial = Process.Start(start)!;
        if (start.RedirectStandardError)
            trial.BeginErrorReadLine();
        string output = await trial.StandardOutput.ReadToEndAsync(cancellationToken);
        await trial.WaitForExitAsync(cancellationToken);
        return (output, trial.ExitCode);
    }

    private static string[] CommandFor(ServerLaunch service) =>
        [Environment.ProcessPath!, "check", "--write-out=json", "--", .. service.Arguments];

    /// <summary>Without systemd, the trial gets only the unit's user, groups, variables and working directory.</summary>
    private static ProcessStartInfo AsUser(ServerLaunch service)
    {
        string[] withGroups = SwitchToGroupsOf(service.Unit);
        string[] command = [.. withGroups, .. CommandFor(service)];
        string user = withGroups.Length > 0 ? "" : service.Unit?.User ?? "";
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UserName = FileOwner.Find(user) is { } owner ? NameUnlessCurrent(owner) : user,
            WorkingDirectory = Directory.Exists(service.WorkingDirectory) ? service.WorkingDirectory : "/",
        };
        foreach (string name in start.Environment.Keys.Except(["PATH", "DOTNET_ROOT"]).ToArray())
            start.Environment.Remove(name);
        foreach ((string name, string value) in service.Variables)
            start.Environment[name] = value;
        return start;

        static string NameUnlessCurrent(FileOwner owner) => owner.IsCurrentUser ? "" : owner.Name;
    }

    /// <summary>The words before a command that give it a unit's user and groups. None if the user's own groups will do.</summary>
    private static string[] SwitchToGroupsOf(ServiceUnit? unit)
    {
        const string Script = """
            PATH=/usr/sbin:/usr/bin:/sbin:/bin; user=$1 group=${2:-$(id -g "$1")}
            groups=$(echo $group $3 $(id -G "$1" | cut -s -d ' ' -f 2-) | tr ' ' ,); shift 3
            exec chroot --skip-chdir --userspec="$user:$group" --groups="$groups" / "$@"
            """;
        return Environment.IsPrivilegedProcess && unit is { User.Length: > 0 }
            && (unit.SupplementaryGroups.Count > 0 || (unit.Group.Length > 0 && unit.Group != unit.User))
                ? ["/bin/sh", "-c", Script, "sh", unit.User, unit.Group, string.Join(' ', unit.SupplementaryGroups)]
                : [];
    }
}
