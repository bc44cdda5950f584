using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands;

/// <summary>Finds what systemd keeps from a member: lines of its settings, and paths. A trial outside the unit shows neither.</summary>
internal static class UnitCheck
{
    /// <exception cref="SettingsException">A file is unreadable.</exception>
    public static CheckReport AddFindings(CheckReport report, ServerLaunch service)
    {
        if (service.Unit is not { } unit)
            return report;
        ILookup<bool, SkippedLine> skipped = FindSkipped(service).ToLookup(IsSetting);
        return report.WithProblems(Explain(skipped[true])).WithWarnings(skipped[false].Select(static line => line.Problem))
            .WithProblems(FindClosedPaths(service, unit.Sandbox)).WithWarnings(FindReadableSecrets(service));
    }

    /// <summary>A file that the server itself reads as YAML loses nothing.</summary>
    public static IEnumerable<SkippedLine> FindSkipped(ServerLaunch service) =>
        (service.Unit?.EnvironmentFiles ?? []).Except([FindConfigFile(service) ?? ""]).SelectMany(EnvironmentFile.FindSkipped);

    public static bool IsSetting(SkippedLine line) => line.Name.StartsWith("ETCD_", StringComparison.OrdinalIgnoreCase)
        || line.Name == "DAEMON_ARGS" || ServiceVariables.Has(line.Name) || FlagTable.FindAnyCase(line.Name) is not null;

    /// <summary>One problem for the lines of a file that have the same fix.</summary>
    public static IEnumerable<BootException> Explain(IEnumerable<SkippedLine> lines) =>
        lines.GroupBy(static line => (line.Path, line.Fix)).Select(static same => new BootException(
            $"{same.First().Problem}; the service would lack {string.Join(", ", same.Select(static line => line.Name))}", same.Key.Fix));

    /// <returns>Null if it has none, or an invalid one, which the trial reports.</returns>
    public static string? FindConfigFile(ServerLaunch service)
    {
        try
        {
            return service.ReadSettings(warn: static _ => { }).FilePath;
        }
        catch (SettingsException)
        {
            return null;
        }
    }

    /// <summary>systemd reads these files as root, so nobody else needs to.</summary>
    private static IEnumerable<string> FindReadableSecrets(ServerLaunch service) =>
        from path in service.Unit!.EnvironmentFiles.Except([FindConfigFile(service) ?? ""])
        where Os.IsUnix && File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead)
            && File.GetUnixFileMode(Path.GetDirectoryName(path)!).HasFlag(UnixFileMode.OtherExecute)
        from name in ServiceVariables.FindSecretsIn(EnvironmentFile.ReadText(path)).Take(1)
        select $"every user can read {name} in {path}; run: {ShellLine.Of($"chmod o-r {path:path}")}";

    private static IEnumerable<BootException> FindClosedPaths(ServerLaunch service, UnitSandbox sandbox)
    {
        foreach ((string name, string value) in ListSettings(service))
        {
            string[] paths = [.. value.Split(',', ':', '=').Where(IsPath).Select(Path.GetFullPath)];
            string[] targets = [.. paths.Select(RealFileSystem.Instance.ResolvePath)];
            if (paths.Concat(targets).Any(sandbox.Hides))
            {
                yield return new($"{name} names a path that the service's sandbox hides", "move it out of /home, /root and /tmp");
            }
            else if (IsWritten(name, value) && paths.Any(sandbox.IsReadOnly) && targets.Any(sandbox.IsReadOnly))
            {
                yield return new(
                    $"{name} names a path that the service's sandbox makes read-only",
                    $"create its folder for the service's user, and add it to ReadWritePaths= with `{SystemdService.Command("edit")}`");
            }
        }
    }

    /// <summary>In a URL, a host or a bucket follows two slashes.</summary>
    private static bool IsPath(string part) => part is ['/', not '/', ..] or ['/', '/', '/', ..];

    private static bool IsWritten(string name, string value) => (FlagTable.FindVariable(name)?.Name ?? name) switch
    {
        "data-dir" or "wal-dir" or "ca-dir" or "audit-log-path" or "log-outputs" => true,
        SharedSettings.ArchiveUrl => value.StartsWith("file:", StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>The settings that count, by variable or flag. A config file replaces both, and a flag replaces its variable.</summary>
    private static Dictionary<string, string> ListSettings(ServerLaunch service)
    {
        string? file = FindConfigFile(service);
        Dictionary<string, string> settings = service.Variables
            .Where(each => ServiceVariables.Paths.Contains(each.Key) || (file is null && FlagTable.FindVariable(each.Key) is not null))
            .ToDictionary();
        if (file is not null)
        {
            return settings.Concat(new SettingsFile(file, isYaml: true).Values).Append(new(MemberSettings.ConfigFile, file))
                .DistinctBy(static each => each.Key).ToDictionary();
        }
        foreach ((int i, string word) in service.Arguments.Index().Where(static each => each.Item.StartsWith('-')))
        {
            string[] parts = word.TrimStart('-').Split('=', 2);
            if (FlagTable.Find(parts[0]) is not { Kind: not SettingKind.Bool } flag)
                continue;
            settings.Remove(flag.Variable);
            settings[flag.Name] = parts.ElementAtOrDefault(1) ?? service.Arguments.ElementAtOrDefault(i + 1) ?? "";
        }
        return settings;
    }
}
