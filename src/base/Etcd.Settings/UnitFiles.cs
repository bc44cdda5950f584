using System.Net;
using System.Text.RegularExpressions;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>A systemd unit and its drop-ins, as the next boot will read them.</summary>
/// <remarks><see cref="Ask"/> takes the files, the command, the variables and the user from systemd. The lines are split here only for what
/// systemd does not tell, such as credentials, and where it cannot be asked: for a masked unit, and in the running member.</remarks>
public sealed partial class UnitFiles
{
    /// <summary>The folder of an operator's own units and drop-ins.</summary>
    public const string AdminFolder = "/etc/systemd/system";

    private const int MatchMilliseconds = 10_000;

    /// <summary>The settings that systemd reports under their own names, and each value on a line.</summary>
    private static readonly string[] s_reported = ["EnvironmentFile", "User", "Group"];

    private readonly (string Path, string Section, string Key, string Value)[] _lines;
    private readonly ILookup<string, string>? _bySystemd;

    /// <exception cref="SettingsException">A file is unreadable.</exception>
    private UnitFiles(string name, string path, ILookup<string, string>? bySystemd = null)
    {
        (Name, _bySystemd) = (name, bySystemd);
        string parent = Path.GetDirectoryName(path)!;
        // From another prefix, systemctl enable links the unit into the usual folders.
        bool isInstalled = Folders.Contains(parent) || parent.EndsWith("/lib/systemd/system", StringComparison.Ordinal);
        SearchedFolders = isInstalled ? Folders : [parent];
        DropInFolders = [.. ((string[])[name, TemplateOf(name), "service"]).Distinct()
            .SelectMany(owner => SearchedFolders.Select(folder => Path.Combine(folder, owner + ".d"))).Where(Directory.Exists)];
        IEnumerable<string> dropIns = bySystemd?["DropIn Path"] ?? DropInFolders.Where(IsReadable)
            .SelectMany(static folder => Directory.EnumerateFiles(folder, "*.conf"))
            .DistinctBy(Path.GetFileName).OrderBy(Path.GetFileName, StringComparer.Ordinal);
        Paths = [path, .. dropIns];
        Hidden = [.. DropInFolders.Concat(Paths.Skip(1)).Where(static each => !IsReadable(each))];
        _lines = [.. Paths.Except(Hidden).SelectMany(ReadLines)];

        static bool IsReadable(string path) => AccessProblem.FindForReading(path) is null;
    }

    /// <summary>Where systemd looks for units; the first wins. Other systems have none.</summary>
    public static IReadOnlyList<string> Folders { get; } = !Os.IsLinux ? [] :
    [
        "/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient", AdminFolder, "/run/systemd/system",
        "/run/systemd/generator", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
    ];

    /// <summary>Whether systemd manages this machine, and so can be asked.</summary>
    public static bool HasSystemd => Os.IsLinux && Directory.Exists("/run/systemd/system");

    public string Name { get; }

    /// <summary>The unit's file, and then its drop-ins.</summary>
    public IReadOnlyList<string> Paths { get; }

    public IReadOnlyList<string> DropInFolders { get; }

    internal IReadOnlyList<string> SearchedFolders { get; }

    /// <summary>The first use starts the tool, unless <see cref="Ask"/> has done so.</summary>
    internal UnitAnalysis Analysis { get => field ??= SystemdAnalyzer.Analyze(this); private init; }

    /// <summary>Whether systemd has not been asked, and a line is not a plain <c>Key=value</c>.</summary>
    internal bool IsInDoubt => _bySystemd is null && !_lines.All(static line => line.Key.All(IsOfKey) && line.Key is [not '-', ..]);

    /// <summary>The words of the last <c>ExecStart=</c> as systemd quotes them. Null if it has not been asked, and for the single quotes
    /// of releases before 249, which are ambiguous.</summary>
    internal string? ReportedCommand =>
        _bySystemd?["ExecStart"].LastOrDefault(static line => !line.Contains('\'', StringComparison.Ordinal));

    /// <summary>The <c>NAME=value</c> pairs of <c>Environment=</c>. Null if systemd has not been asked.</summary>
    internal IEnumerable<string>? ReportedVariables => _bySystemd?["Environment"];

    /// <summary>The drop-ins, and folders of them, that this user may not read. Their lines are missing.</summary>
    public IReadOnlyList<string> Hidden { get; }

    /// <summary>The lines of <c>[Service]</c> as they are written, in the order in which they apply.</summary>
    public IEnumerable<(string Key, string Value)> ServiceLines =>
        _lines.Where(static line => line.Section == "[Service]" && line.Key.Length > 0).Select(static line => (line.Key, line.Value));

    /// <summary>Where the unit's program finds its credentials.</summary>
    public string CredentialFolder => $"/run/credentials/{Name}";

    public IEnumerable<UnitCredential> Credentials => UnitCredential.Parse(Values("LoadCredential"), isEncrypted: false)
        .Concat(UnitCredential.Parse(Values("LoadCredentialEncrypted"), isEncrypted: true)).Reverse().DistinctBy(static one => one.Name);

    public bool IsMasked => new FileInfo(Path.Join(AdminFolder, Name)).LinkTarget == "/dev/null";

    /// <summary>Whether another unit, such as a target of the boot, pulls it in.</summary>
    public bool IsEnabled =>
        Folders.Where(static folder => Directory.Exists(folder) && !folder.StartsWith("/run/systemd/system", StringComparison.Ordinal))
            .SelectMany(Directory.EnumerateDirectories).Where(static folder => Path.GetExtension(folder) is ".wants" or ".requires")
            .Any(folder => new FileInfo(Path.Join(folder, Name)).LinkTarget is not null);

    /// <summary>The part of the name between <c>@</c> and the dot; empty if there is none.</summary>
    public string Instance => Path.GetFileNameWithoutExtension(Name).Split('@', 2).ElementAtOrDefault(1) ?? "";

    /// <summary>Opens a unit as systemd reads it, if systemd can be asked.</summary>
    /// <inheritdoc cref="Open"/>
    public static UnitFiles Ask(string name)
    {
        UnitFiles own = Open(name);
        ILookup<string, string> told = own.Analysis.Values;
        bool isSameFile = told["Fragment Path"].Select(RealFileSystem.Instance.ResolvePath)
            .Contains(RealFileSystem.Instance.ResolvePath(own.Paths[0]));
        return isSameFile ? new UnitFiles(own.Name, own.Paths[0], told) { Analysis = own.Analysis } : own;
    }

    /// <param name="name">Or a path. A masked unit is passed over: people mask a service to keep it stopped.</param>
    /// <exception cref="SettingsException">There is no such unit, or a file is unreadable.</exception>
    public static UnitFiles Open(string name)
    {
        bool isPath = name.Contains('/', StringComparison.Ordinal);
        string unit = isPath ? Path.GetFileName(name) : name.EndsWith(".service", StringComparison.Ordinal) ? name : name + ".service";
        string path = isPath ? Path.GetFullPath(name)
            : ((string[])[unit, TemplateOf(unit)]).SelectMany(file => Folders.Select(folder => Path.Combine(folder, file)))
                .FirstOrDefault(static file => File.Exists(file) && new FileInfo(file).LinkTarget != "/dev/null")
            ?? throw new SettingsException($"found no settings of a member: this machine has no unit {name}");
        // An alias, such as etcd2.service, is a link to the unit.
        if (!isPath && Path.GetFileName(new FileInfo(path).LinkTarget) is { } target && target != unit && target != TemplateOf(unit))
            unit = target;
        return new UnitFiles(unit, path);
    }

    /// <returns>Null if there is no such unit, or it cannot be read.</returns>
    public static UnitFiles? TryOpen(string name)
    {
        try
        {
            return Open(name);
        }
        catch (Exception unreadable) when (unreadable is SettingsException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>The values of a setting, with specifiers replaced. An empty value takes back the earlier ones.</summary>
    public IEnumerable<string> Values(string key, string section = "[Service]") =>
        _bySystemd is not null && s_reported.Contains(key) ? _bySystemd[key] : Lines(key, section).Select(static line => line.Value);

    /// <summary>As <see cref="Values"/>, from the files alone, and each with the file that has it.</summary>
    public IEnumerable<(string Path, string Value)> Lines(string key, string section = "[Service]") =>
        _lines.Where(line => line.Section == section && line.Key == key)
            .Reverse().TakeWhile(static line => line.Value.Length > 0).Reverse().Select(line => (line.Path, Specify(line.Value)));

    public bool IsOn(string key) => Values(key).LastOrDefault() is "yes" or "true" or "on" or "1";

    /// <summary>Replaces the specifiers that stand for the unit's name, so that a line means the same in a unit of another name.</summary>
    public string WithoutName(string value) => Specifier().Replace(value, match => OfName(match.Value) ?? match.Value);

    private static string TemplateOf(string name) => name.Split('@') is [var prefix, _] ? $"{prefix}@.service" : name;

    private static IEnumerable<(string Path, string Section, string Key, string Value)> ReadLines(string path)
    {
        IEnumerable<string> lines = EnvironmentFile.ReadLeniently(path).Split('\n')
            .Where(static line => line.TrimStart(' ', '\t') is not ['#' or ';', ..]);
        string section = "";
        // A backslash continues a line only as its very last character, and only if no other backslash escapes it.
        foreach (string line in Continuation().Replace(string.Join('\n', lines), "${pairs} ").Split('\n').Select(Trim))
        {
            if (line is ['[', ..])
                section = line;
            else if (line.Length > 0)
                yield return line.Split('=', 2) is [var key, var text] ? (path, section, Trim(key), Trim(text)) : (path, section, "", line);
        }

        static string Trim(string text) => text.Trim(' ', '\t');
    }

    private static bool IsOfKey(char character) => char.IsAsciiLetterOrDigit(character) || character == '-';

    private string? OfName(string specifier) => specifier switch
    {
        "%n" => Name,
        "%N" => Path.GetFileNameWithoutExtension(Name),
        "%p" => Path.GetFileNameWithoutExtension(Name).Split('@')[0],
        "%j" => Path.GetFileNameWithoutExtension(Name).Split('@')[0].Split('-')[^1],
        _ => null,
    };

    /// <summary>Replaces the specifiers that have one simple meaning. Any other becomes a <see cref="Placeholder"/>, and so do
    /// bytes that are not UTF-8.</summary>
    private string Specify(string value) => Specifier().Replace(value, match => match.Value switch
    {
        "%%" => "%",
        "%H" => Dns.GetHostName(),
        "%l" => Dns.GetHostName().Split('.')[0],
        "%m" when File.Exists("/etc/machine-id") => File.ReadAllText("/etc/machine-id").Trim(),
        "%i" when Instance.Length > 0 => Instance,
        "%d" => CredentialFolder,
        "%S" => "/var/lib",
        "%E" => "/etc",
        "%t" => "/run",
        _ => OfName(match.Value) ?? Placeholder.For(match.Value),
    });

    [GeneratedRegex(@"%[%A-Za-z]|\uFFFD", RegexOptions.None, MatchMilliseconds)]
    private static partial Regex Specifier();

    [GeneratedRegex(@"(?<!\\)(?<pairs>(\\\\)*)\\(\n|\z)", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Continuation();
}
