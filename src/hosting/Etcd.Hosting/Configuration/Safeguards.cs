using Etcd.Cli;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Configuration;

/// <summary>The settings that protect data, and whose loss a running member would not show. A start that would ignore one fails. Go's etcd
/// has none of them, so no set-up relies on their being ignored.</summary>
internal static class Safeguards
{
    private static readonly Setting[] s_all =
    [
        .. ((string[])
        [
            "encryption-key", "encryption-recovery-key", "seal-keys", "archive-url", "archive-retention", "audit-log-path",
            "audit-log-mode", "audit-policy-file", "client-cert-allowed-cn", "limits-file", "max-cluster-version",
        ]).Select(static name => FlagTable.Find(name)!),
    ];

    /// <summary>The one that a misspelt key of the config file means; null if there is none.</summary>
    public static string? MeantByKey(string key) => s_all.Select(static setting => setting.Name).FirstOrDefault(name => IsNear(key, name));

    /// <summary>The one that a misspelt variable means; null if there is none.</summary>
    public static string? MeantByVariable(string variable) =>
        s_all.Select(static setting => setting.Variable).FirstOrDefault(name => IsNear(variable, name));

    /// <summary>Why a config file must not replace these flags and variables; null if it has each safeguard that they have.</summary>
    public static string? FindDropped(ServerOptions ofFile, ServerOptions ofFlags, IReadOnlyDictionary<string, string> environment)
    {
        foreach (Setting setting in s_all.Where(setting => !ofFile.Explicit.Contains(setting.Name)))
        {
            string? given = IsUsed(setting, ofFlags.Given.GetValueOrDefault(setting.Name)) ? $"--{setting.Name}"
                : IsUsed(setting, environment.GetValueOrDefault(setting.Variable)) ? setting.Variable
                : null;
            if (given is not null)
            {
                return OptionRules.Refusal(
                    $"{given} would be ignored because of --config-file; set {setting.Name} in {ofFile.ConfigFile}, or remove {given}");
            }
        }
        return null;
    }

    /// <summary>Notes an unknown key or variable that looks like the data directory's.</summary>
    public static void NoteUnknown(string name, ServerOptions options)
    {
        if (IsNear(name, "data-dir") || IsNear(name, "ETCD_DATA_DIR"))
            options.MisspeltDataDir = name;
    }

    /// <summary>Go's etcd ignores such a setting too, so a member that has data in the default directory goes on there.</summary>
    /// <returns>Why the member must not begin without data; null if it may.</returns>
    public static string? FindMissedData(ServerOptions options) =>
        options.MisspeltDataDir is { } typed && !options.Explicit.Contains("data-dir") && !Directory.Exists(options.Member.DataDirectory)
            ? OptionRules.Refusal(
                $"{typed} is not a setting, so the member would begin without data in {options.Member.DataDirectory}; "
                + "write data-dir in a config file, or ETCD_DATA_DIR")
            : null;

    private static bool IsUsed(Setting setting, string? value) => value is { Length: > 0 } && value != setting.Default;

    /// <summary>Hyphens and underscores count as the same letter.</summary>
    private static bool IsNear(string typed, string name) =>
        NameSuggestion.For(typed.Replace('_', '-'), [name.Replace('_', '-')], "").Length > 0;
}
