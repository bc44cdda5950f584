using System.Text.RegularExpressions;
using Etcd.Foundation;
using YamlDotNet.Core;

namespace Etcd.Settings;

/// <summary>Changes single settings in the text of an environment file or a YAML file. No line is lost: one that is replaced stays as a
/// comment.</summary>
/// <remarks>It goes by lines, so the caller reads the result again before it stores it.</remarks>
public static class SettingsText
{
    private static readonly TimeSpan s_matchLimit = TimeSpan.FromSeconds(10);

    /// <summary>Whether an environment file exports its variables, which systemd would skip.</summary>
    public static bool IsForShell(string text) => Find(text, @"^[ \t]*export ETCD_").Count > 0 && Find(text, @"^[ \t]*ETCD_").Count == 0;

    /// <param name="value">Null removes it.</param>
    public static string WithVariable(string text, string name, string? value, bool exports)
    {
        string assignment = $@"^[ \t]*(export[ \t]+)?{name}[ \t]*=(.*\\\n)*.*";
        string rest = Ended(Regex.Replace(text, assignment, CommentOut, RegexOptions.Multiline, s_matchLimit));
        return value is null ? rest : $"{rest}{(exports ? "export " : "")}{name}={SettingsValue.ForEnvironment(value)}\n";
    }

    /// <param name="section">Null for the top level.</param>
    /// <param name="yaml">The value as it is written; null removes it.</param>
    public static string WithYaml(string text, string? section, string key, string? yaml)
    {
        text = Ended(text);
        if (section is null)
            return WithKey(text, "", key, yaml);
        if (Find(text, BlockOf("", section)) is not [.., var block])
            return yaml is null ? text : $"{text}{section}:\n  {key}: {yaml}\n";
        string indent = Find(block.Value, @"^ +(?=[^ #\n])") is [var first, ..] ? first.Value : "  ";
        return text[..block.Index] + WithKey(block.Value + "\n", indent, key, yaml) + text[(block.Index + block.Length + 1)..];
    }

    /// <returns>Null if it is not a YAML map.</returns>
    public static YamlMap? ParseYaml(string text)
    {
        try
        {
            YamlItem? root = YamlReader.Read(text);
            return root is null or YamlText { IsNull: true } ? new YamlMap([], 0) : root as YamlMap;
        }
        catch (YamlException)
        {
            return null;
        }
    }

    private static string WithKey(string text, string indent, string key, string? yaml) =>
        Regex.Replace(text, BlockOf(indent, key), CommentOut, RegexOptions.Multiline, s_matchLimit)
        + (yaml is null ? "" : $"{indent}{key}: {yaml}\n");

    /// <summary>A key's line, and the lines that are indented further or are items of its list.</summary>
    private static string BlockOf(string indent, string key) => $@"^{indent}[""']?{key}[""']? *:.*((?>(\n *(#.*)?$)*)\n{indent}( |- ).*)*";

    private static MatchCollection Find(string text, string pattern) => Regex.Matches(text, pattern, RegexOptions.Multiline, s_matchLimit);

    private static string CommentOut(Match lines) => "# " + lines.Value.Replace("\n", "\n# ", StringComparison.Ordinal);

    private static string Ended(string text) => text is "" or [.., '\n'] ? text : text + "\n";
}
