using Etcd.Cli;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Configuration;

/// <summary>Reads <c>ETCD_*</c> variables into options, after the flags.</summary>
internal static class EnvironmentSettings
{
    private const string Prefix = "ETCD_";

    /// <summary>Read by Go's etcd beside its flags; they mean nothing here and are not mistakes either.</summary>
    private static readonly string[] s_quiet = ["ETCD_UNSUPPORTED_ARCH", "ETCD_VERIFY"];

    /// <summary>A flag wins over its variable, with a notice (docs/compat/configuration.md says why we do not refuse).</summary>
    /// <returns>Null, or why the server must not start.</returns>
    public static string? Apply(ServerOptions options, IReadOnlyDictionary<string, string> environment, List<Notice> notices)
    {
        var byFlag = new HashSet<string>(options.Explicit, StringComparer.Ordinal);
        foreach ((string variable, string given) in environment.Where(static v => IsSetting(v.Key) && v.Value.Length > 0).OrderBy(static v => v.Key, StringComparer.Ordinal))
        {
            if (FlagTable.FindVariable(variable) is not { } setting)
            {
                // Without its value, which may be a password that is meant for another program.
                notices.Add(Notice.Warn($"unrecognized environment variable {variable}{NameSuggestion.For(variable, FlagTable.All.Select(static setting => setting.Variable), "")}"));
                continue;
            }
            if (byFlag.Contains(setting.Name))
            {
                notices.Add(Notice.Warn($"recognized environment variable {variable}, but unused: shadowed by corresponding flag"));
                continue;
            }
            string value = Clean(variable, given, setting, notices);
            if (setting.Set(options, value) is { } reason)
                return $"invalid value \"{setting.Show(value)}\" for {variable}: {reason}";
            options.Explicit.Add(setting.Name);
            notices.Add(Notice.Info($"recognized and used environment variable {variable}={setting.Show(value)}"));
            CommandLine.Remark(notices, setting, variable, value);
        }
        return null;
    }

    public static bool IsSetting(string variable) =>
        variable.StartsWith(Prefix, StringComparison.Ordinal) && !s_quiet.Contains(variable);

    private static string Clean(string variable, string given, Setting setting, List<Notice> notices)
    {
        List<Notice> removals = [];
        string value = WithoutQuotes(variable, WithoutMargins(variable, given, setting, removals), removals);
        // Go's etcd takes quotes and blanks as part of the path. Without them this member would start empty beside its data.
        if (value != given && HasData(setting, given) && !HasData(setting, value))
        {
            notices.Add(Notice.Warn($"{variable} has quotes or blanks around its value; they were kept, because the data is in that path"));
            return given;
        }
        notices.AddRange(removals);
        // Not removed: a path may contain it, and Go's etcd may have put the data there.
        if (!setting.IsSecret && (value.Contains(" #", StringComparison.Ordinal) || value.Contains("\t#", StringComparison.Ordinal)))
        {
            notices.Add(Notice.Warn(
                $"{variable} seems to end with a comment, which systemd and docker keep in the value; move it to a line of its own"));
        }
        return value;
    }

    private static bool HasData(Setting setting, string value) => setting.Name switch
    {
        "data-dir" => Directory.Exists(Path.Combine(value, "member")),
        "name" => Directory.Exists(Path.Combine(value + ".etcd", "member")),
        "wal-dir" => Directory.Exists(value) && Directory.EnumerateFiles(value, "*.wal", new EnumerationOptions()).Any(),
        _ => false,
    };

    /// <summary>A Kubernetes secret often ends with a line break, and <c>docker --env-file</c> keeps blanks at the end of a line. A password may begin
    /// or end with a blank.</summary>
    private static string WithoutMargins(string variable, string value, Setting setting, List<Notice> notices)
    {
        string trimmed = setting.IsSecret ? value.TrimEnd('\r', '\n') : value.Trim();
        if (trimmed.Length != value.Length)
            notices.Add(Notice.Warn($"{variable} had blanks or line breaks around its value; they were removed"));
        return trimmed;
    }

    /// <summary>systemd and shells take the quotes of an environment file away; <c>docker --env-file</c> and others hand them over, and no
    /// setting begins and ends with one.</summary>
    private static string WithoutQuotes(string variable, string value, List<Notice> notices)
    {
        if (value.Length < 2 || value[0] is not ('"' or '\'') || value[^1] != value[0])
            return value;
        notices.Add(Notice.Warn($"{variable} was enclosed in quotes; they were removed"));
        return value[1..^1];
    }
}
