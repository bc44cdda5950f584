using System.Text.RegularExpressions;
using Etcd.Foundation;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>Writes the unit in which systemd runs <c>etcd check</c> in the place of a service's program. It has the service's own lines, so
/// systemd itself expands them, and gives the trial the same user, variables, sandbox and credentials.</summary>
internal static partial class TrialUnit
{
    /// <summary>Of an instance, the trial is the same instance.</summary>
    public static string NameFor(UnitFiles service) =>
        $"{UnitCredential.TrialPrefix}{Environment.ProcessId}{(service.Instance.Length > 0 ? "@" : "")}{service.Instance}.service";

    /// <param name="check">The command, without the server's arguments.</param>
    /// <param name="changes">Lines that count after those of the service.</param>
    public static string Write(ServerLaunch service, IEnumerable<string> check, IEnumerable<string> changes, string outputFile)
    {
        UnitFiles files = service.Unit!.Files;
        string credentials = $"/run/credentials/{NameFor(files)}:{files.CredentialFolder}";
        IEnumerable<string> lines =
        [
            "[Service]",
            .. ServiceUnit.VariablesOfFolders(files)
                .Select(static each => $"Environment={SettingsValue.ForUnit($"{each.Key}={each.Value}")}"),
            .. files.ServiceLines.Where(static line => !Acts().IsMatch(line.Key))
                .Select(line => $"{line.Key}={files.WithoutName(line.Value)}"),
            .. ServiceUnit.FolderSettings.Keys
                .SelectMany(setting => ServiceUnit.FoldersOf(files, setting).Select(path => Offer(setting, path))),
            .. changes,
            // Settings may name a credential by the path that it has in the service.
            .. files.Credentials.Any() || changes.Any(IsCredential)
                ? [$"BindReadOnlyPaths=-{SettingsValue.ForUnitLine(credentials)}"]
                : (string[])[],
            "Type=oneshot", "SuccessExitStatus=1", "TimeoutStartSec=10min",
            $"StandardOutput=file:{SettingsValue.ForUnitLine(outputFile)}", "StandardError=journal",
            $"ExecStart={StartLine(service, string.Join(' ', check.Select(SettingsValue.ForUnitCommand)))}",
        ];
        return string.Concat(lines.Select(static line => line + "\n"));

        static bool IsCredential(string line) => line.StartsWith("LoadCredential", StringComparison.Ordinal);
    }

    /// <summary>For a folder that exists, systemd would change its owners under the running member, or delete it afterwards.</summary>
    private static string Offer(string setting, string path) => Path.Exists(path)
        ? $"ReadWritePaths={SettingsValue.ForUnit(path)}"
        : $"{setting}={SettingsValue.ForUnit(Path.GetRelativePath(ServiceUnit.FolderSettings[setting], path))}";

    /// <summary>The unit's own words follow the check's, unless a shell starts the server or the caller has added arguments.</summary>
    private static string StartLine(ServerLaunch service, string check)
    {
        ServiceUnit unit = service.Unit!;
        string start = unit.Files.ServiceLines.Last(static line => line.Key == "ExecStart").Value, prefix = ServiceUnit.PrefixOf(start);
        string kept = string.Concat(prefix.Where(static mark => mark is '+' or '!' or ':'));
        return service.Arguments.SequenceEqual(unit.Command.Skip(1)) && !prefix.Contains('@', StringComparison.Ordinal)
            ? $"{kept}{check}{unit.Files.WithoutName(FirstWord().Replace(start[prefix.Length..], ""))}"
            : $"{kept.Replace(":", "", StringComparison.Ordinal)}{check} "
                + string.Join(' ', service.WithoutPlaceholders().Arguments.Select(SettingsValue.ForUnitCommand));
    }

    /// <summary>The settings that run commands, supervise the service, or create and delete things.</summary>
    [GeneratedRegex(
        "^(Exec(Start|Stop|Reload|Condition).*|Type|Restart.*|Remain.*|.*Timeout.*|Watchdog.*|RuntimeMax.*|PIDFile|BusName|Sockets"
            + "|Standard.*|.*Action|SuccessExitStatus|RemoveIPC|RuntimeDirectoryPreserve"
            + "|(State|Logs|Cache|Runtime|Configuration)Directory)$",
        RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Acts();

    [GeneratedRegex("""^("[^"]*"|\S)+""", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex FirstWord();
}
