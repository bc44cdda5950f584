using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>A path of a setting that the service's sandbox hides, or else makes read-only.</summary>
internal sealed record ClosedPath(string Name, string Path, bool IsHidden);

/// <summary>Finds what systemd keeps from a member: lines of its settings, and paths. A trial outside the unit shows neither.</summary>
internal static class LostSettingsCheck
{
    /// <exception cref="SettingsException">A file is unreadable.</exception>
    public static CheckReport AddFindings(CheckReport report, ServerLaunch service, ServerOptions? options)
    {
        ILookup<bool, SkippedLine> skipped = FindSkipped(service).ToLookup(IsSetting);
        return report.WithProblems(Explain(skipped[true])).WithWarnings(skipped[false].Select(static line => line.Message))
            .WithProblems(FindClosedPaths(service, options).DistinctBy(static each => each.Name).Select(Explain))
            .WithWarnings(FindReadableSecrets(service));
    }

    /// <summary>A file that the server itself reads as YAML loses nothing.</summary>
    public static IEnumerable<SkippedLine> FindSkipped(ServerLaunch service) => service.Unit is not { } unit ? [] :
        SystemdAnalyzer.FindSkipped(unit.Files)
            .Concat(unit.EnvironmentFiles.Except([FindConfigFile(service) ?? ""]).SelectMany(EnvironmentFile.FindSkipped));

    public static bool IsSetting(SkippedLine line) => line.IsMembers || line.Name.StartsWith("ETCD_", StringComparison.OrdinalIgnoreCase)
        || line.Name == "DAEMON_ARGS" || ServiceVariables.Has(line.Name) || FlagTable.FindAnyCase(line.Name) is not null;

    /// <summary>One problem for the lines of a file that have the same fix.</summary>
    public static IEnumerable<BootException> Explain(IEnumerable<SkippedLine> lines) =>
        lines.GroupBy(static line => (line.Path, line.Fix)).Select(static same => new BootException(
            $"{same.First().Message}; the service would lack {string.Join(", ", same.Select(static line => line.Name).Distinct())}",
            same.Key.Fix));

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

    /// <summary>A link is hidden if its own place or its target is, and read-only if its target is.</summary>
    /// <param name="options">As the server reads them. Null if they are unknown.</param>
    public static IEnumerable<ClosedPath> FindClosedPaths(ServerLaunch service, ServerOptions? options) =>
        options is null || service.Unit?.Sandbox is not { } sandbox ? [] :
        from setting in service.Variables.Concat(options.Variables).Where(static each => ServiceVariables.Paths.Contains(each.Key))
            .Concat(options.Given).Append(new(MemberSettings.ConfigFile, options.ConfigFile))
        from path in setting.Value.Split(',', ':', '=').Where(IsPath).Select(Path.GetFullPath)
        let target = RealFileSystem.Instance.ResolvePath(path)
        from place in new[] { path, target }.Distinct()
        where sandbox.Hides(place) || (place == target && IsWritten(setting.Key, setting.Value) && sandbox.IsReadOnly(place))
        select new ClosedPath(setting.Key, place, sandbox.Hides(place));

    /// <summary>systemd reads these files as root, so nobody else needs to.</summary>
    private static IEnumerable<string> FindReadableSecrets(ServerLaunch service) =>
        from path in service.Unit!.EnvironmentFiles.Except([FindConfigFile(service) ?? ""])
        where Os.IsUnix && File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead)
            && File.GetUnixFileMode(Path.GetDirectoryName(path)!).HasFlag(UnixFileMode.OtherExecute)
        from name in ServiceVariables.FindSecretsIn(EnvironmentFile.ReadLeniently(path)).Take(1)
        select $"every user can read {name} in {path}; run: {ShellLine.Of($"chmod o-r {path:path}")}";

    private static BootException Explain(ClosedPath closed) => closed.IsHidden
        ? new($"{closed.Name} names a path that the service's sandbox hides", "move it out of /home, /root and /tmp")
        : new($"{closed.Name} names a path that the service's sandbox makes read-only",
            $"create its folder for the service's user, and add it to ReadWritePaths= with `{SystemdService.Command("edit")}`");

    /// <summary>In a URL, a host or a bucket follows two slashes.</summary>
    private static bool IsPath(string part) => part is ['/', not '/', ..] or ['/', '/', '/', ..];

    private static bool IsWritten(string name, string value) => name is "audit-log-path" or "log-outputs"
        || name.EndsWith("-dir", StringComparison.Ordinal) || name.EndsWith("-urls", StringComparison.Ordinal)
        || (name == SharedSettings.ArchiveUrl && value.StartsWith("file:", StringComparison.Ordinal));
}
