using Etcd.App.Commands.Check;
using Etcd.App.Commands.Service;
using Etcd.Foundation;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Rehearse;

/// <summary>Finds the settings with which the moved member would differ from the running one, although both are valid.</summary>
internal static class SettingsDrift
{
    /// <summary>The files that packaging/etcd.service reads, in its order.</summary>
    private static readonly string[] s_ofPackage = ["/etc/default/etcd", $"{PackagedService.Folder}/etcd.conf"];

    /// <summary>Our package replaces another package's unit, and then reads files that the member has never had.</summary>
    /// <exception cref="SettingsException">Such a file is unreadable.</exception>
    public static IEnumerable<BootException> FindUnreadFiles(ServerLaunch launch)
    {
        if (launch.Unit is not { Name: ServerLaunch.UsualUnit } unit
            || !unit.Files.Paths[0].Contains("/lib/systemd/", StringComparison.Ordinal))
        {
            yield break;
        }
        IEnumerable<string> read = unit.EnvironmentFiles.Append(LostSettingsCheck.FindConfigFile(launch) ?? "");
        foreach (string path in s_ofPackage.Except(read).Where(File.Exists))
        {
            Dictionary<string, string> variables = [];
            EnvironmentFile.Read(path, variables, skipsOtherLines: true);
            string[] names = [.. variables
                .Where(static each => each.Key.StartsWith("ETCD_", StringComparison.Ordinal) || each.Key == "DAEMON_ARGS")
                .Where(each => each.Value != launch.Variables.GetValueOrDefault(each.Key, "")).Select(static each => each.Key)];
            if (names.Length > 0)
            {
                yield return new BootException(
                    $"{unit.Name} ignores {path}, but the unit of our package reads it, which would change {string.Join(", ", names)}",
                    ShellLine.Of($"unless you want those settings: mv {path:path} {path:path}.unused"));
            }
        }
    }

    /// <summary>The settings that were edited after the member had started, or that it has from a place that was not read.</summary>
    /// <returns>None if this user cannot see the process.</returns>
    public static string[] FindChanges(ServerOptions next, RunningProcess member)
    {
        if (next.ConfigFile.Length > 0 || member.ReadVariables() is not { Count: > 0 } variables
            || member.ReadCommand() is not [_, .. var arguments]
            || CommandLine.Parse(arguments, variables) is not { Failure: null } present)
        {
            return [];
        }
        return [.. next.Given.Except(present.Options.Given).Concat(present.Options.Given.Except(next.Given))
            .Select(static each => each.Key).Distinct().Order(StringComparer.Ordinal)];
    }
}
