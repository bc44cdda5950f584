using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>Asks <c>systemd-analyze verify</c>, which is the manager's own parser. Unlike the running manager, it reads the files as they
/// are now, and it also works in a chroot.</summary>
public static partial class SystemdAnalyzer
{
    private const int MatchMilliseconds = 10_000;

    /// <summary>Asks whether systemd would start the unit beside those that are installed, which it may depend on.</summary>
    /// <returns>Null if it is not installed, or the unit is a template, for which it would invent an instance.</returns>
    public static ProgramResult? Verify(UnitFiles unit) => Run(unit, "info", withInstalled: true);

    /// <summary>The lines that systemd drops, in whole or in part. Its own messages are not shown, because they quote values.</summary>
    public static IEnumerable<SkippedLine> FindSkipped(UnitFiles unit) =>
        from message in Ignored().Matches(Run(unit, "info")?.Error ?? "")
        let path = message.Groups["path"].Value
        where unit.Paths.Select(RealFileSystem.Instance.ResolvePath).Contains(RealFileSystem.Instance.ResolvePath(path))
        let number = int.Parse(message.Groups["line"].Value)
        let line = EnvironmentFile.ReadLeniently(path).Split('\n').ElementAtOrDefault(number - 1) ?? ""
        where !Harmless().IsMatch($"{line}\n{message.Value}")
        select SkippedLine.DescribeInUnit(path, number, line);

    /// <summary>The values that systemd has read, by its labels. A command's label is its key, such as <c>ExecStart</c>.</summary>
    /// <returns>Empty if systemd cannot be asked, or does not load the unit.</returns>
    internal static ILookup<string, string> Describe(UnitFiles unit) => Entry().Matches(Run(unit, "debug")?.Text ?? "")
        .ToLookup(static entry => entry.Groups["label"].Value, static entry => entry.Groups["value"].Value);

    /// <param name="withInstalled">Whether a unit that is not installed also gets systemd's folders, and so the drop-ins there.</param>
    private static ProgramResult? Run(UnitFiles unit, string logLevel, bool withInstalled = false)
    {
        try
        {
            bool isFoundByName = UnitFiles.Folders.Contains(Path.GetDirectoryName(unit.Paths[0]));
            ProcessStartInfo start = Programs.Prepare("systemd-analyze", "verify", "--man=no", isFoundByName ? unit.Name : unit.Paths[0]);
            start.WorkingDirectory = "/";
            (start.Environment["SYSTEMD_LOG_LEVEL"], start.Environment["SYSTEMD_LOG_TARGET"]) = (logLevel, "console");
            // Release 247 colours its messages even in a pipe.
            foreach (string ornament in (string[])["COLOR", "LOCATION", "TIME"])
                start.Environment[$"SYSTEMD_LOG_{ornament}"] = "0";
            // By itself it leaves out what generators have written. A final colon adds its own folders.
            start.Environment["SYSTEMD_UNIT_PATH"] = string.Join(':', unit.SearchedFolders) + (isFoundByName || withInstalled ? ":" : "");
            return unit.Name.Contains("@.", StringComparison.Ordinal) ? null : Programs.Run(start);
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    /// <summary>Only the further lines of a value begin without a tab.</summary>
    [GeneratedRegex(
        @"^\t+(-> (?<label>ExecStart):(\n\t+Command Line: (?<value>.*(\n[^\t].*)*))+|(?<label>[\w ]+): (?<value>.*(\n(?!\t).*)*))",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Entry();

    [GeneratedRegex(
        @"(^|; )(?<path>/[^:;]+):(?<line>\d{1,9}): ((?!; /).)*([Ii]gnoring|Unknown lvalue|Missing '=')((?!; ).)*",
        RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Ignored();

    /// <summary>One unit serves many releases of systemd, and an older one skips the newer ways to confine or limit a process. An unknown
    /// escape stays in its word.</summary>
    [GeneratedRegex(
        @"^[ \t]*(Protect|Restrict|Private|Proc|Lock|Memory|SystemCall|StartLimit)[A-Z]\w*=|[Ss]ystem call|unknown escape sequences",
        RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Harmless();
}
