using System.Text;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Writes docs/reference/flags.md from the flag table.</summary>
internal static class FlagReference
{
    private const string Head = """
        # Flags

        Every flag `--some-name` is also the variable `ETCD_SOME_NAME` and the key `some-name` of `--config-file`. In that file, TLS flags go
        in the sections `client-transport-security` and `peer-transport-security`, without their `peer-` prefix (and as `crl-file`,
        `allowed-cn` and `allowed-hostname`).

        This server accepts all flags below. *Releases* says which releases of Go's etcd have the flag: a dash means all since 3.3, and *here*
        means none.

        """;

    public static string Print()
    {
        var text = new StringBuilder(Head);
        foreach (IGrouping<string, Setting> section in FlagTable.AllWithOldNames.GroupBy(static flag => flag.Section))
        {
            text.Append("\n## ").Append(section.Key).Append("\n\n| Flag | Values | Default | Releases | What it does |\n|---|---|---|---|---|\n");
            foreach (Setting flag in section)
                text.Append($"| `{flag.Name}` | {Values(flag)} | {Code(flag.Default)} | {Releases(flag)} | {Effect(flag)} |\n");
        }
        return text.ToString();
    }

    private static string Values(Setting flag) => flag.Kind switch
    {
        SettingKind.Bool => "true, false",
        SettingKind.Number => "number",
        SettingKind.Milliseconds => "milliseconds",
        SettingKind.Duration => "duration",
        SettingKind.Choice => string.Join(", ", flag.Words),
        SettingKind.List => "list",
        SettingKind.Urls => "URLs",
        _ => "text",
    };

    private static string Releases(Setting flag) => (flag.Since, flag.Until) switch
    {
        (Setting.OnlyHere, _) => "here",
        ("", "") => "–",
        (var since, "") => $"{since} on",
        ("", var until) => $"to {until}",
        var (since, until) when since == until => since,
        var (since, until) => $"{since} to {until}",
    };

    private static string Effect(Setting flag)
    {
        string effect = flag switch
        {
            { NoEffect: { } why } => $"{flag.Help} **No effect**: {why}.",
            { Help.Length: > 0 } => flag.Help,
            _ => "",
        };
        string instead = flag.Replacement is { } replacement ? $"Write `{replacement}`." : "";
        return string.Join(' ', new[] { effect.Trim(), instead }.Where(static part => part.Length > 0)).Replace("|", "\\|", StringComparison.Ordinal);
    }

    private static string Code(string value) => value.Length == 0 ? "" : $"`{value}`";
}
