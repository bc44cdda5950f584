namespace Etcd.Foundation;

/// <summary>Quotes and escapes a value for a settings file. Every writer of such a file uses this class.</summary>
public static class SettingsValue
{
    /// <summary>The environment variable that stands for a flag.</summary>
    public static string VariableOf(string flag, string prefix = "ETCD_") => prefix + flag.ToUpperInvariant().Replace('-', '_');

    /// <summary>A YAML string on one line.</summary>
    public static string ForYaml(string value) => value.Any(NeedsYamlEscape)
        ? $"\"{string.Concat(value.Select(EscapeForYaml))}\""
        : $"'{value.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>The same, but without quotes if YAML reads the bare text as that string.</summary>
    public static string ForYamlItem(string value) =>
        value is ['-', '-', .., not ':'] or ['/', .., not ':'] && value.All(IsPlain) ? value : ForYaml(value);

    /// <summary>The value of a variable in an environment file, which systemd and a shell read alike.</summary>
    public static string ForEnvironment(string value) =>
        $"\"{string.Concat(value.Select(static letter => letter is '"' or '\\' or '`' or '$' ? $"\\{letter}" : $"{letter}"))}\"";

    /// <summary>One word of a setting in a systemd unit that takes a list, such as <c>Environment</c> or <c>ReadWritePaths</c>.</summary>
    public static string ForUnit(string word) => $"\"{string.Concat(word.Select(EscapeForUnit))}\"";

    /// <summary>One argument of a unit's command, in which systemd also expands variables.</summary>
    public static string ForUnitCommand(string word) => ForUnit(word.Replace("$", "$$", StringComparison.Ordinal));

    /// <summary>The value of a unit's setting that takes no quotes, such as <c>EnvironmentFile</c>.</summary>
    /// <exception cref="ArgumentException">The value would not end with its line.</exception>
    public static string ForUnitLine(string value) => value.Any(char.IsControl) || value.EndsWith('\\')
        ? throw new ArgumentException("a line of a unit cannot have a control character, or end with a backslash", nameof(value))
        : value.Replace("%", "%%", StringComparison.Ordinal);

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || "-_./:=,".Contains(letter, StringComparison.Ordinal);

    /// <summary>YAML rejects these between single quotes, or takes them for line breaks.</summary>
    private static bool NeedsYamlEscape(char letter) =>
        char.IsControl(letter) || letter is '\u2028' or '\u2029' or '\ufeff' or >= '\ufffe';

    private static string EscapeForYaml(char letter) =>
        NeedsYamlEscape(letter) || letter is '"' or '\\' ? $"\\u{(int)letter:x4}" : $"{letter}";

    private static string EscapeForUnit(char letter) => letter switch
    {
        '\\' or '"' => $"\\{letter}",
        '%' => "%%",
        '\n' => @"\n",
        < ' ' or '\x7f' => $"\\x{(int)letter:x2}",
        _ => $"{letter}",
    };
}
