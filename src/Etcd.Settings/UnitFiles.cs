using System.Net;
using System.Text.RegularExpressions;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>A systemd unit and its drop-ins, as the next boot will read them.</summary>
public sealed partial class UnitFiles
{
    /// <summary>The folder of an operator's own units and drop-ins.</summary>
    public const string AdminFolder = "/etc/systemd/system";

    private const int MatchMilliseconds = 10_000;

    private readonly (string Section, string Key, string Value)[] _lines;

    /// <param name="folders">Searched for drop-ins.</param>
    /// <exception cref="SettingsException">A file is unreadable.</exception>
    private UnitFiles(string name, string path, IEnumerable<string> folders)
    {
        Name = name;
        DropInFolders = [.. ((string[])[name, TemplateOf(name), "service"]).Distinct()
            .SelectMany(owner => folders.Select(folder => Path.Combine(folder, owner + ".d"))).Where(Directory.Exists)];
        IEnumerable<string> dropIns = DropInFolders.Where(IsReadable)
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

    /// <summary>The drop-ins, and folders of them, that this user may not read. Their lines are missing.</summary>
    public IReadOnlyList<string> Hidden { get; }

    /// <summary>The lines of <c>[Service]</c> as they are written, in the order in which they apply.</summary>
    public IEnumerable<(string Key, string Value)> ServiceLines =>
        _lines.Where(static line => line.Section == "[Service]").Select(static line => (line.Key, line.Value));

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
        string parent = Path.GetDirectoryName(path)!;
        // An alias, such as etcd2.service, is a link to the unit.
        if (!isPath && Path.GetFileName(new FileInfo(path).LinkTarget) is { } target && target != unit && target != TemplateOf(unit))
            unit = target;
        return new UnitFiles(unit, path, Folders.Contains(parent) ? Folders : [parent]);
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
        _lines.Where(line => line.Section == section && line.Key == key).Select(static line => line.Value)
            .Reverse().TakeWhile(static value => value.Length > 0).Reverse().Select(Specify);

    public bool IsOn(string key) => Values(key).LastOrDefault() is "yes" or "true" or "on" or "1";

    /// <summary>Replaces the specifiers that stand for the unit's name, so that a line means the same in a unit of another name.</summary>
    public string WithoutName(string value) => Specifier().Replace(value, match => OfName(match.Value) ?? match.Value);

    private static string TemplateOf(string name) => name.Split('@') is [var prefix, _] ? $"{prefix}@.service" : name;

    private static IEnumerable<(string Section, string Key, string Value)> ReadLines(string path)
    {
        IEnumerable<string> lines = EnvironmentFile.ReadText(path).Split('\n', StringSplitOptions.TrimEntries)
            .Where(static line => line is not ['#' or ';', ..]);
        string section = "";
        foreach (string line in string.Join('\n', lines).Replace("\\\n", " ", StringComparison.Ordinal).Split('\n'))
        {
            section = line is ['[', ..] ? line : section;
            if (line.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value])
                yield return (section, key, value);
        }
    }

    private string? OfName(string specifier) => specifier switch
    {
        "%n" => Name,
        "%N" => Path.GetFileNameWithoutExtension(Name),
        "%p" => Path.GetFileNameWithoutExtension(Name).Split('@')[0],
        "%j" => Path.GetFileNameWithoutExtension(Name).Split('@')[0].Split('-')[^1],
        _ => null,
    };

    /// <summary>Replaces the specifiers that have one simple meaning. Any other becomes a <see cref="Placeholder"/>.</summary>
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

    [GeneratedRegex("%[%A-Za-z]", RegexOptions.None, MatchMilliseconds)]
    private static partial Regex Specifier();
}
