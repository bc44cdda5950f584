using System.Text.RegularExpressions;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>How a systemd unit, with its drop-ins and environment files, starts its program.</summary>
/// <param name="Command">The program and its arguments, with variables replaced.</param>
/// <param name="User">Empty for root.</param>
public sealed partial record ServiceUnit(
    string Name, IReadOnlyList<string> Command, IReadOnlyDictionary<string, string> Variables, string WorkingDirectory, string User)
{
    private const int MatchMilliseconds = 10_000;

    /// <summary>Where systemd looks for units; the first wins. Other systems have none.</summary>
    public static IReadOnlyList<string> Folders { get; } = !Os.IsLinux ? [] :
        ["/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

    /// <summary>Those that exist. The last one wins.</summary>
    public IReadOnlyList<string> EnvironmentFiles { get; private init; } = [];

    /// <summary>Empty for the user's own.</summary>
    public string Group { get; private init; } = "";

    public IReadOnlyList<string> SupplementaryGroups { get; private init; } = [];

    public UnitSandbox Sandbox { get; private init; } = new(static _ => []);

    /// <summary>The <c>Key=value</c> lines that decide what its program sees and may do. Null if another unit with the same lines would not
    /// be alike, because the user or the path of a credential depends on the unit's name, or a prefix of the command lifts them.</summary>
    public IReadOnlyList<string>? ExecutionSettings { get; private init; }

    /// <returns>Null if no folder has it. A masked unit is passed over: people mask a service to keep it stopped.</returns>
    public static string? Find(string name, IEnumerable<string> folders) => folders.Select(folder => Path.Combine(folder, name))
        .FirstOrDefault(static path => File.Exists(path) && new FileInfo(path).LinkTarget != "/dev/null");

    /// <param name="folders">Searched for drop-ins.</param>
    /// <exception cref="SettingsException">A file is unreadable, or the unit starts nothing.</exception>
    public static ServiceUnit Read(string path, IEnumerable<string> folders, string hostName)
    {
        Dictionary<string, List<string>> settings = ReadWithDropIns(path, folders);
        IEnumerable<string> All(string key) => settings.GetValueOrDefault(key, []).Select(value => Specify(value, path, hostName));

        Dictionary<string, string> variables = [];
        foreach (string[] pair in All("Environment").SelectMany(Words).Select(static word => word.Split('=', 2)))
            variables[pair[0]] = pair.ElementAtOrDefault(1) ?? "";
        string[] files = [.. All("EnvironmentFile").SelectMany(FindFiles)];
        foreach (string file in files)
            EnvironmentFile.Read(file, variables, skipsOtherLines: true);
        HashSet<string> unset = [.. All("UnsetEnvironment").SelectMany(Words)];
        variables = variables.Where(each => !unset.Overlaps([each.Key, $"{each.Key}={each.Value}"])).ToDictionary();
        string start = All("ExecStart").LastOrDefault() ?? throw new SettingsException($"{path} is not a unit with an ExecStart= line");
        bool isTiedToUnit = All("DynamicUser").Any() || start[0] is '+' or '!'
            || variables.Values.Append(start).Any(static value => value.Contains("/run/credentials/", StringComparison.Ordinal));
        return new ServiceUnit(
            Path.GetFileName(path), [.. Words(start).SelectMany(word => Expand(word, variables))], variables,
            All("WorkingDirectory").LastOrDefault("/").TrimStart('-'), All("User").LastOrDefault(""))
        {
            EnvironmentFiles = files,
            Group = All("Group").LastOrDefault(""),
            SupplementaryGroups = [.. All("SupplementaryGroups").SelectMany(Words)],
            Sandbox = new UnitSandbox(All),
            ExecutionSettings = isTiedToUnit ? null : [.. settings.Keys.SelectMany(key => ExecutionSetting.Copy(key, All(key)))],
        };
    }

    /// <returns>Null if the unit cannot be read, or loads no such credential.</returns>
    public static UnitCredential? FindCredential(string unit, string name) =>
        ListCredentials(unit).LastOrDefault(each => each.Name == name);

    /// <summary>It reads no environment file, because the service's own user may not.</summary>
    /// <returns>None if the unit cannot be read.</returns>
    public static IEnumerable<UnitCredential> ListCredentials(string unit)
    {
        try
        {
            // `etcd check` runs in a transient unit.
            string? path = Find(unit, [.. Folders, "/run/systemd/transient"]);
            Dictionary<string, List<string>> settings = path is null ? [] : ReadWithDropIns(path, Folders);
            return UnitCredential.Parse(settings.GetValueOrDefault("LoadCredential", []), isEncrypted: false)
                .Concat(UnitCredential.Parse(settings.GetValueOrDefault("LoadCredentialEncrypted", []), isEncrypted: true));
        }
        catch (Exception unreadable) when (unreadable is SettingsException or IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Splits at blanks outside quotes, and removes the quotes.</summary>
    public static IEnumerable<string> Words(string line) =>
        Word().Matches(line).Select(static word => Quoted().Replace(word.Value, "${text}"));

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
    private static bool IsThere(string path) => File.Exists(path) || Foundation.Files.AccessProblem.FindForReading(path) is not null;

    private static void ReadSettings(string path, Dictionary<string, List<string>> settings)
    {
        IEnumerable<string> lines = EnvironmentFile.ReadText(path).Split('\n', StringSplitOptions.TrimEntries)
            .Where(static line => line is not ['#' or ';', ..]);
        string section = "";
        foreach (string line in string.Join('\n', lines).Replace("\\\n", " ", StringComparison.Ordinal).Split('\n'))
        {
            section = line is ['[', ..] ? line : section;
            if (section != "[Service]" || line.Split('=', 2, StringSplitOptions.TrimEntries) is not [var key, var value])
                continue;
            // An empty value takes back the earlier ones.
            settings[key] = value.Length == 0 ? [] : [.. settings.GetValueOrDefault(key, []), value];
        }
    }

    /// <summary>Replaces the specifiers that units of etcd use. Others stay as they are.</summary>
    private static string Specify(string value, string path, string hostName) => Specifier().Replace(value, match => match.Value switch
    {
        "%H" => hostName,
        "%l" => hostName.Split('.')[0],
        "%n" => Path.GetFileName(path),
        "%N" or "%p" => Path.GetFileNameWithoutExtension(path),
        "%S" => "/var/lib",
        "%E" => "/etc",
        "%%" => "%",
        _ => match.Value,
    });

    private static IEnumerable<string> Expand(string word, Dictionary<string, string> variables) =>
        word is ['$', not '{', ..]
            ? Words(variables.GetValueOrDefault(word[1..], ""))
            : [Variable().Replace(word, match => variables.GetValueOrDefault(match.Groups["name"].Value, ""))];

    [GeneratedRegex("""("(\\.|[^"\\])*"|'[^']*'|\S)+""", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Word();

    [GeneratedRegex("""("(?<text>(\\.|[^"\\])*)"|'(?<text>[^']*)')""", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Quoted();

    [GeneratedRegex("%.", RegexOptions.None, MatchMilliseconds)]
    private static partial Regex Specifier();

    [GeneratedRegex(@"\$\{(?<name>\w+)\}", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Variable();

    private static Dictionary<string, List<string>> ReadWithDropIns(string path, IEnumerable<string> folders)
    {
        IEnumerable<string> dropIns = folders.Select(folder => Path.Combine(folder, Path.GetFileName(path) + ".d")).Where(Directory.Exists)
            .SelectMany(static folder => Directory.EnumerateFiles(folder, "*.conf"))
            .DistinctBy(Path.GetFileName).OrderBy(Path.GetFileName, StringComparer.Ordinal);
        Dictionary<string, List<string>> settings = [];
        foreach (string file in dropIns.Prepend(path))
            ReadSettings(file, settings);
        return settings;
    }
}
