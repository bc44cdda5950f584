using System.Text.RegularExpressions;
using Etcd.Foundation.Files;

namespace Etcd.Settings;

/// <summary>How a systemd unit, with its environment files, starts its program. What only systemd knows is a
/// <see cref="Placeholder"/>.</summary>
/// <param name="Command">The program and its arguments, with variables replaced.</param>
public sealed partial record ServiceUnit(UnitFiles Files, IReadOnlyList<string> Command, IReadOnlyDictionary<string, string> Variables)
{
    private const int MatchMilliseconds = 10_000;

    /// <summary>The variables that systemd sets by itself, other than those of folders.</summary>
    private static readonly string[] s_ofSystemd = ["HOME", "USER", "LOGNAME", "SHELL", "PATH", "LANG", "INVOCATION_ID"];

    /// <summary>The settings that make systemd create a folder for the unit, and where.</summary>
    public static IReadOnlyDictionary<string, string> FolderSettings { get; } = new Dictionary<string, string>
    {
        ["StateDirectory"] = "/var/lib",
        ["LogsDirectory"] = "/var/log",
        ["CacheDirectory"] = "/var/cache",
        ["RuntimeDirectory"] = "/run",
        ["ConfigurationDirectory"] = "/etc",
    };

    /// <summary>The settings whose commands run at a start besides the server, and make it fail if they do.</summary>
    public static IReadOnlyList<string> OtherCommands { get; } = ["ExecCondition", "ExecStartPre", "ExecStartPost"];

    public string Name => Files.Name;

    public string WorkingDirectory => Known(Files, "WorkingDirectory").LastOrDefault("/").TrimStart('-');

    /// <summary>Empty for root.</summary>
    public string User => Known(Files, "User").LastOrDefault("");

    /// <summary>Empty for the user's own.</summary>
    public string Group => Known(Files, "Group").LastOrDefault("");

    public IReadOnlyList<string> SupplementaryGroups => [.. Known(Files, "SupplementaryGroups").SelectMany(Words)];

    /// <summary>Those that existed when the unit was read. The last one wins.</summary>
    public IReadOnlyList<string> EnvironmentFiles { get; private init; } = [];

    public UnitSandbox Sandbox => new(Files);

    /// <exception cref="SettingsException">A file is unreadable, or the unit starts nothing.</exception>
    public static ServiceUnit Read(UnitFiles files)
    {
        if (files.Hidden is [var hidden, ..])
            throw new SettingsException($"cannot read {hidden}: permission denied");
        if (files.IsInDoubt)
            throw new SettingsException($"{files.Name} has a line that is not Key=value, and systemd cannot be asked how it reads that");
        Dictionary<string, string> variables = VariablesOfFolders(files);
        foreach (string name in files.Values("PassEnvironment").SelectMany(Words))
            variables[name] = Placeholder.For($"PassEnvironment={name}");
        foreach (string pair in files.ReportedVariables ?? files.Values("Environment").SelectMany(Words).Select(WithoutEscapes))
            variables[pair.Split('=')[0]] = pair.Split('=', 2).ElementAtOrDefault(1) ?? "";
        string[] environmentFiles = FindEnvironmentFiles(files);
        foreach (string file in environmentFiles)
            EnvironmentFile.Read(file, variables, skipsOtherLines: true);
        HashSet<string> unset = [.. files.Values("UnsetEnvironment").SelectMany(Words)];
        variables = variables.Where(each => !unset.Overlaps([each.Key, $"{each.Key}={each.Value}"])).ToDictionary();

        string start = files.Values("ExecStart").LastOrDefault()
            ?? throw new SettingsException($"{files.Paths[0]} is not a unit with an ExecStart= line");
        string prefix = PrefixOf(start);
        // After @ the second word is the name that the program sees, and a colon keeps variables as they are.
        IEnumerable<string> words = (files.ReportedCommand is { } reported && !prefix.Contains('@')
                ? Words(reported).Select(static word => WithoutEscapes(word, "\"\\$`"))
                : Words(start[prefix.Length..]).Where((_, place) => place != 1 || !prefix.Contains('@')).Select(WithoutEscapes))
            .SelectMany(word => prefix.Contains(':') ? [word] : Expand(word, variables, files));
        return new ServiceUnit(files, [.. words], variables) { EnvironmentFiles = environmentFiles };
    }

    /// <summary>The characters before the program of an <c>ExecStart=</c> line.</summary>
    public static string PrefixOf(string start) => start[..^start.TrimStart('-', '+', '!', ':', '@').Length];

    /// <returns>The program of a command's line; null if the command may fail.</returns>
    public static string? NeededProgramOf(string line) =>
        PrefixOf(line).Contains('-') ? null : Words(line[PrefixOf(line).Length..]).FirstOrDefault();

    /// <summary>The folders that systemd creates for one of the <see cref="FolderSettings"/>.</summary>
    public static IEnumerable<string> FoldersOf(UnitFiles files, string setting) =>
        files.Values(setting).SelectMany(Words).Select(name => $"{FolderSettings[setting]}/{name.Split(':')[0]}");

    /// <summary>The variables in which systemd names those folders, such as <c>STATE_DIRECTORY</c>.</summary>
    public static Dictionary<string, string> VariablesOfFolders(UnitFiles files) =>
        FolderSettings.Keys.Where(setting => files.Values(setting).Any()).ToDictionary(
            static setting => setting.Replace("Directory", "_Directory", StringComparison.Ordinal).ToUpperInvariant(),
            setting => string.Join(':', FoldersOf(files, setting)));

    /// <summary>The environment files that exist, and those that must. It does not read them.</summary>
    /// <exception cref="SettingsException">Only systemd knows the path of one.</exception>
    public static string[] FindEnvironmentFiles(UnitFiles files) => [.. Known(files, "EnvironmentFile").SelectMany(FindFiles)];

    /// <summary>The programs, files and folders without which systemd does not start the unit, and which it does not create.</summary>
    public static IEnumerable<string> FindNeededPaths(UnitFiles files)
    {
        IEnumerable<string> All(params string[] keys) => keys.SelectMany(key => files.Values(key)).Where(static value => value[0] != '-');
        IEnumerable<string?> paths =
        [
            .. All([.. OtherCommands, "ExecStart"]).Select(NeededProgramOf),
            .. All("StandardOutput", "StandardError").Select(static value => Path.GetDirectoryName(value.Split(':', 2)[^1])),
            .. All("WorkingDirectory"),
            .. ((string[])["ReadWritePaths", "ReadOnlyPaths", "BindPaths", "BindReadOnlyPaths"]).SelectMany(key => files.Values(key))
                .SelectMany(Words).Select(static word => word.Split(':')[0]),
            .. files.Values("AssertPathExists", "[Unit]"), .. files.Values("ConditionPathExists", "[Unit]"),
        ];
        return paths.OfType<string>().Where(path => path is ['/', ..] && !Placeholder.IsIn(path) && !IsCreated(files, path)).Distinct();
    }

    /// <summary>Whether a path is one of the folders that systemd creates for the unit.</summary>
    public static bool IsCreated(UnitFiles files, string path) => FolderSettings.Keys.SelectMany(setting => FoldersOf(files, setting))
        .Any(folder => $"{folder}/".StartsWith($"{path.TrimEnd('/')}/", StringComparison.Ordinal));

    /// <summary>Splits at ASCII blanks outside quotes, and removes the quotes.</summary>
    public static IEnumerable<string> Words(string line) =>
        Word().Matches(line).Select(static word => Quoted().Replace(word.Value, "${text}"));

    private static IEnumerable<string> Known(UnitFiles files, string key) => files.Values(key).Select(value => !Placeholder.IsIn(value)
        ? value
        : throw new SettingsException($"only systemd knows what {Placeholder.FirstIn(value)} stands for in {key}= of {files.Name}"));

    /// <param name="setting">A path, whose last part may have wildcards. After a dash, it need not exist.</param>
    private static string[] FindFiles(string setting)
    {
        string path = setting.TrimStart('-'), name = Path.GetFileName(path);
        if (name.AsSpan().ContainsAny('*', '?') && Path.GetDirectoryName(path) is { } folder && Directory.Exists(folder)
            && Directory.GetFiles(folder, name, new EnumerationOptions()) is [_, ..] found)
        {
            return [.. found.Order(StringComparer.Ordinal)];
        }
        return setting[0] != '-' || IsThere(path) ? [path] : [];
    }

    /// <summary>A file in a folder that this user may not enter counts as there: skipping it would give other settings than the
    /// member's.</summary>
    private static bool IsThere(string path) => File.Exists(path) || AccessProblem.FindForReading(path) is not null;

    private static string WithoutEscapes(string word) => WithoutEscapes(word, "\"\\'");

    private static string WithoutEscapes(string word, string known) => Escape().Replace(
        word, escape => escape.Value is [_, var letter] && known.Contains(letter) ? $"{letter}" : Placeholder.For(escape.Value));

    private static IEnumerable<string> Expand(string word, Dictionary<string, string> variables, UnitFiles files)
    {
        string ValueOf(string name) => variables.GetValueOrDefault(name)
            ?? (name == SystemdCredential.FolderVariable ? files.CredentialFolder
                : s_ofSystemd.Contains(name) ? Placeholder.For($"${name}") : "");
        return word is ['$', not ('{' or '$'), ..]
            ? Words(ValueOf(word[1..]))
            : [Variable().Replace(word, match => match.Value == "$$" ? "$" : ValueOf(match.Groups["name"].Value))];
    }

    [GeneratedRegex("""("(\\.|[^"\\])*"|'[^']*'|[^ \t\r\n])+""", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Word();

    [GeneratedRegex("""("(?<text>(\\.|[^"\\])*)"|'(?<text>[^']*)')""", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\\.?", RegexOptions.None, MatchMilliseconds)]
    private static partial Regex Escape();

    [GeneratedRegex(@"\$\$|\$\{(?<name>\w+)\}", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Variable();
}
