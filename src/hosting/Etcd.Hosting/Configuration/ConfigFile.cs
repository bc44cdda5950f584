using System.Globalization;
using Etcd.Cli;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Settings;

namespace Etcd.Hosting.Configuration;

/// <summary>Reads the YAML (or JSON) file of <c>--config-file</c>: its keys are the names of the flags, those of TLS in sections.</summary>
internal static class ConfigFile
{
    private const string DefaultDataDirectory = "default.etcd";

    /// <summary>What the log should say before anything of the file.</summary>
    public static IEnumerable<Notice> Announce(string path, IEnumerable<string> flags, IEnumerable<string> variables)
    {
        yield return Notice.Info($"Loading server configuration from \"{path}\". Other configuration command line flags and environment variables will be ignored if provided.");
        string[] ignored =
        [
            .. flags.Where(static flag => flag != "config-file").Select(static flag => "--" + flag),
            .. variables.Where(static variable => EnvironmentSettings.IsSetting(variable) && variable != "ETCD_CONFIG_FILE"),
        ];
        if (ignored.Length > 0)
            yield return Notice.Warn($"ignored because of --config-file: {string.Join(", ", ignored.Order(StringComparer.Ordinal))}");
    }

    /// <returns>Null, or why the server must not start: file, line, key and fix.</returns>
    public static string? Apply(string path, ServerOptions options, List<Notice> notices)
    {
        if (YamlFile.Read(path, out YamlMap? root) is { } problem)
            return OptionRules.Refusal(problem);
        // A file that a full disk or an editor has emptied must not found a new cluster in place of the member.
        if (root is null && !Directory.Exists(DefaultDataDirectory))
        {
            return OptionRules.Refusal(
                $"{path} has no settings; put them back, or write \"name: default\" into it for a new member in {DefaultDataDirectory}");
        }
        if (root is null)
            return null;
        WarnOfRepeated(root, path, notices);
        options.Variables = ServiceVariables.In(root);
        return ConfigEntry.Of(root).Select(entry => Apply(entry, path, options, notices)).FirstOrDefault(static refusal => refusal is not null);
    }

    private static string? Apply(ConfigEntry entry, string path, ServerOptions options, List<Notice> notices)
    {
        string where = string.Create(CultureInfo.InvariantCulture, $"{path} line {entry.Value.Line}: {entry.Key}");
        if (entry.Setting is not { } setting)
        {
            if (Safeguards.MeantByKey(entry.Key) is { } meant)
                return Refuse(path, entry.Value, $"{entry.Key} is not a setting; write {meant}, or remove the line");
            Safeguards.NoteUnknown(entry.Key, options);
            notices.Add(Notice.Warn($"{where} is not a setting and was ignored{NameSuggestion.For(entry.Key, FlagTable.All.Select(static known => known.Name), "")}"));
            return null;
        }
        if (entry.Value is YamlMap)
            return Refuse(path, entry.Value, $"{entry.Key} has one value and not settings of its own; put a value that contains braces in single quotes");
        if (entry.Text(setting) is not { } text)
            return null;
        if (setting.Give(options, text) is { } reason)
            return Refuse(path, entry.Value, $"{entry.Key}: invalid value \"{setting.Show(text)}\": {reason}{Fix(setting)}");
        if (!options.Explicit.Add(setting.Name))
            notices.Add(Notice.Warn($"{where} is set again; this value counts"));
        CommandLine.Remark(notices, setting, where, text);
        if (entry.RightPlace is { } place)
            notices.Add(Notice.Warn($"{where} was used, but other releases of etcd look for it in {place}"));
        return null;
    }

    /// <summary>Compat: the last one counts, as for Go's reader. It is seldom meant.</summary>
    private static void WarnOfRepeated(YamlMap map, string path, List<Notice> notices)
    {
        foreach ((string key, long line) in map.Repeated)
            notices.Add(Notice.Warn(string.Create(CultureInfo.InvariantCulture, $"{path} line {line}: {key} is set again; the last value counts")));
        foreach (YamlMap inner in map.Pairs.Select(static pair => pair.Value).OfType<YamlMap>())
            WarnOfRepeated(inner, path, notices);
    }

    private static string Refuse(string path, YamlItem item, string problem) =>
        OptionRules.Refusal(string.Create(CultureInfo.InvariantCulture, $"{path} line {item.Line}: {problem}"));

    private static string Fix(Setting flag) => flag.Kind switch
    {
        SettingKind.Bool => "; write true or false",
        SettingKind.Number => "; write a whole number",
        SettingKind.Milliseconds => "; write a whole number of milliseconds",
        SettingKind.Duration => "; write a duration such as 5m or 100ms",
        SettingKind.Urls => "; write URLs such as https://10.0.0.1:2379 with commas between them",
        _ => "",
    };
}
