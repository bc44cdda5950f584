using System.Text.RegularExpressions;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;

namespace Etcd.Settings;

/// <summary>A line of a unit or of an environment file that does not reach the service. Its value is never shown, because it may be
/// a secret.</summary>
/// <param name="Name">The variable, flag or YAML key that it seems to set; empty if there is none.</param>
public sealed partial record SkippedLine(string Path, string Name, string Message, string Fix) : Problem(Message, Fix)
{
    /// <summary>Whether saving the file as plain UTF-8 would make it count.</summary>
    public bool IsOfEncoding { get; private init; }

    /// <summary>Whether it is in the unit or a drop-in, and may have a flag, a variable, a file or the user of the member.</summary>
    public bool IsMembers { get; private init; }

    /// <summary>Whether a name looks like a key of a unit that gives the member a flag, a variable, a file or its user.</summary>
    public static bool IsKeyOfMember(string name) => UnitSetting().Match($"{name}=").Groups["member"].Success;

    internal static SkippedLine DescribeInUnit(string path, int number, string line) => new(
        path,
        Setting().Match(line).Groups["name"].Value switch { "" => "that line", "Environment" => "a variable of it", var name => name },
        $"systemd skips {path} line {number}",
        "correct or remove it. A line continues only if a backslash is its very last character, only spaces and tabs are blanks, and "
            + "a variable has no blanks around =")
    {
        IsMembers = UnitSetting().Match(line) is var setting && (!setting.Success || setting.Groups["member"].Success),
    };

    internal static SkippedLine Describe(string path, int number, string line, bool followsComment)
    {
        string name = Setting().Match(line).Groups["name"].Value, skips = $"skips {path} line {number}";
        if (followsComment)
            return new(path, name, $"before version 254, systemd {skips}, as the comment above ends with \\", "remove that backslash");
        return line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is ["export", ..] && name.Length > 0
            ? new(path, name, $"systemd {skips}, which begins with export", ShellLine.Of($@"sed -i -E 's/^\s*export\s+//' {path:path}"))
            : new(path, name, $"systemd {skips}, which is not NAME=value", "write variables, such as ETCD_DATA_DIR=DIR for --data-dir");
    }

    internal static SkippedLine DescribeEncoding(string path, string name) => new(
        path, name, $"systemd misreads {name} in {path}, because of the file's encoding or line ends",
        $"save {path} as UTF-8 without a byte-order mark, and with Unix line ends")
    {
        IsOfEncoding = true,
    };

    [GeneratedRegex("""(?<name>\w[\w-]*)["']?\s*[=:]|^\s*(--(?<name>[\w-]+)|(?<name>ETCD_\w+))""", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Setting();

    /// <summary>The one rule for which lines of a unit matter. A key counts by its beginning, because the rest may be misspelt. With any
    /// other key, a value counts that has a path, a flag or a variable of etcd.</summary>
    [GeneratedRegex(
        """^[ \t]*(?=\w*[a-z])((?<member>Exec|Env|Us|Gr|Load|Set)|[A-Z])[A-Za-z]*=(?<member>(.*[=\s"-])?/|.*(ETCD_|--))?""",
        RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex UnitSetting();
}
