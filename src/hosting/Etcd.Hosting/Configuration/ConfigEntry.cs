using System.Globalization;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Settings;

namespace Etcd.Hosting.Configuration;

/// <summary>One key of a config file, with its setting.</summary>
/// <param name="Key">As it was written, with its section.</param>
/// <param name="Setting">The one that it sets; null if there is none.</param>
/// <param name="RightPlace">See <see cref="ConfigKey.RightPlace"/>.</param>
internal sealed record ConfigEntry(string Key, Setting? Setting, YamlItem Value, string? RightPlace)
{
    public static IEnumerable<ConfigEntry> Of(YamlMap root) =>
        from key in ConfigKey.Of(root, static name => FlagTable.FindAnyCase(name) is not null)
        let setting = key.Written == MemberSettings.ConfigFile ? null : FlagTable.FindAnyCase(key.Flag)
        select new ConfigEntry(key.Written, setting, key.Value, key.RightPlace);

    /// <summary>The value as the flag takes it; null for an empty one, which means the default.</summary>
    public string? Text(Setting setting)
    {
        if (Value is YamlList list)
            return string.Join(',', list.Items.Select(static item => item is YamlText text ? text.Value : ""));
        var scalar = (YamlText)Value;
        if (scalar.IsNull || scalar.Value.Length == 0)
            return setting.Kind == SettingKind.Text && !scalar.IsPlain ? "" : null;
        // What a text looks like does not matter: a member may be called 010 or no. (Go's etcd refuses such a name without quotes.)
        if (!scalar.IsPlain || setting.Kind is SettingKind.Text or SettingKind.Choice or SettingKind.List or SettingKind.Urls)
            return scalar.Value;
        string resolved = YamlWords.Resolve(scalar.Value);
        // Compat: a duration that is a bare number counts nanoseconds, as Go's do.
        bool isNanoseconds = setting.Kind == SettingKind.Duration && long.TryParse(resolved, CultureInfo.InvariantCulture, out _);
        return isNanoseconds ? resolved + "ns" : resolved;
    }
}
