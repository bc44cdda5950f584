using System.Globalization;
using System.Text;
using Etcd.Certificates.Files;
using Etcd.Foundation;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Service;

/// <summary>A member's environment file or config file, which need not exist yet. A change keeps every line of the operator's.</summary>
/// <remarks>A name is that of a flag, or of one of <see cref="ServiceVariables"/>.</remarks>
internal sealed class SettingsFile
{
    private readonly bool _isYaml, _isForShell;
    private string _text;
    private bool _gainsSecret;

    /// <param name="isOfUnit">A unit names it in <c>EnvironmentFile=</c>.</param>
    /// <exception cref="SettingsException">It is unreadable.</exception>
    /// <exception cref="BootException">It holds something else.</exception>
    public SettingsFile(string path, bool isYaml, bool isOfUnit = false)
    {
        (Path, _isYaml, _text) = (path, isYaml, File.Exists(path) ? EnvironmentFile.ReadText(path) : "");
        _isForShell = !isOfUnit && SettingsText.IsForShell(_text) && !ServerLaunch.IsReadByUsualUnit(path);
        Values = Parse(_text) ?? throw new BootException(
            YamlFile.Read(path, out _) ?? $"{path} has no settings", "correct it, or move it away: this command does not overwrite it");
    }

    public string Path { get; }

    /// <summary>With the changes so far.</summary>
    public string Text => _text;

    public IReadOnlyDictionary<string, string> Values { get; private set; }

    public bool Has(string name, string value) => Values.TryGetValue(name, out string? own) && ToYaml(name, own) == ToYaml(name, value);

    /// <summary>Whether it has the setting with an empty value, which <see cref="Values"/> leaves out.</summary>
    public bool HasEmpty(string name) => ParseWithEmpty(_text)?.GetValueOrDefault(name) is "";

    /// <param name="value">Null removes it.</param>
    /// <exception cref="BootException">The file is written in a way that would give the change another meaning.</exception>
    public void Set(string name, string? value)
    {
        if (value is null ? !Values.ContainsKey(name) : Has(name, value))
            return;
        bool isVariable = ServiceVariables.Has(name);
        (string? section, string key) = isVariable ? (ServiceVariables.Section, name) : ConfigKey.PlaceOf(name);
        string text = _isYaml
            ? SettingsText.WithYaml(_text, section, key, value is null ? null : ToYaml(name, value))
            : SettingsText.WithVariable(_text, isVariable ? name : FlagTable.Find(name)!.Variable, value, exports: _isForShell);
        if (Parse(text) is not { } after || after.ContainsKey(name) != value is not null
            || !after.Where(each => each.Key != name).ToHashSet().SetEquals(Values.Where(each => each.Key != name)))
        {
            throw new BootException(
                $"cannot change {name} in {Path} without changing other settings",
                "write one setting on each line, at its start, without braces, --- or ..., and repeat the command");
        }
        (_text, Values) = (text, after);
        // The location of a key may contain a PIN.
        _gainsSecret |= name == SharedSettings.Key || (isVariable && !ServiceVariables.Addresses.Contains(name));
    }

    /// <summary>Removes the comments with a value of this secret variable, such as a line that <see cref="Set"/> has left.</summary>
    public void EraseCommentedSecret(string name) => _text = string.Join(
        '\n', _text.Split('\n').Where(line => !(line.TrimStart().StartsWith('#') && ServiceVariables.FindSecretsIn(line).Contains(name))));

    public void Save()
    {
        if (_gainsSecret && File.Exists(Path) && Os.IsUnix)
            File.SetUnixFileMode(Path, File.GetUnixFileMode(Path) & ~UnixFileMode.OtherRead);
        AtomicFile.Write(Path, Encoding.UTF8.GetBytes(_text), _gainsSecret ? AtomicFile.KeyMode : AtomicFile.PublicMode);
    }

    /// <summary>Compat: Go's etcd takes each value only in the type of its field.</summary>
    private static string ToYaml(string name, string value) => FlagTable.Find(name) switch
    {
        { Kind: SettingKind.Bool } => FlagValues.ParseBool(value) == true ? "true" : "false",
        { Kind: SettingKind.Number or SettingKind.Milliseconds } when long.TryParse(value, CultureInfo.InvariantCulture, out _) => value,
        { Kind: SettingKind.Duration, Since: not Setting.OnlyHere } when GoDuration.TryParse(value, out TimeSpan time) =>
            (time.Ticks * TimeSpan.NanosecondsPerTick).ToString(CultureInfo.InvariantCulture),
        { Name: "cipher-suites" } =>
            $"[{string.Join(", ", value.Split(',', StringSplitOptions.TrimEntries).Select(SettingsValue.ForYaml))}]",
        _ => SettingsValue.ForYaml(value),
    };

    private Dictionary<string, string>? Parse(string text) =>
        ParseWithEmpty(text)?.Where(static each => each.Value.Length > 0).ToDictionary();

    private Dictionary<string, string>? ParseWithEmpty(string text)
    {
        if (!_isYaml)
        {
            Dictionary<string, string> variables = [];
            EnvironmentFile.Parse(text, Path, variables, skipsOtherLines: !_isForShell);
            // A line such as name=a sets a variable that the server does not read.
            return variables.Where(static each => FlagTable.Find(each.Key) is null)
                .ToDictionary(static each => FlagTable.FindVariable(each.Key)?.Name ?? each.Key, static each => each.Value);
        }
        if (SettingsText.ParseYaml(text) is not { } root)
            return null;
        Dictionary<string, string> values = ServiceVariables.In(root);
        foreach (ConfigEntry entry in ConfigEntry.Of(root))
        {
            if (entry is { Setting: { } setting, Value: not YamlMap } && entry.Text(setting) is { } value)
                values[setting.Name] = value;
        }
        return values;
    }
}
