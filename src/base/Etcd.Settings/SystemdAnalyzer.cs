using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>What one run of <c>systemd-analyze verify</c> has said about a unit. It is empty if the tool cannot be asked.</summary>
/// <param name="Values">Those that systemd has read, by its labels. A command's label is its key, such as <c>ExecStart</c>.</param>
internal sealed record UnitAnalysis(ILookup<string, string> Values, string[] Messages, bool HasFailed);

/// <summary>Asks <c>systemd-analyze verify</c>, which is the manager's own parser. Unlike the running manager, it reads the files as they
/// are now, and it also works in a chroot.</summary>
public static partial class SystemdAnalyzer
{
    private const int MatchMilliseconds = 10_000, SyslogLevels = 8, DebugLevel = 7;

    /// <summary>Asks whether systemd would start the unit beside those that are installed, which it may depend on. Only a unit that is
    /// not installed needs another run of the tool for that.</summary>
    /// <returns>What it objects to in this unit. A start does not fail for what it reports on the others.</returns>
    public static string[] FindObjections(UnitFiles unit) =>
        (IsFoundByName(unit) ? unit.Analysis : Analyze(unit, withInstalled: true)) is { HasFailed: true, Messages: var messages }
            ? [.. messages.Where(line => line.StartsWith($"{unit.Name}: ", StringComparison.Ordinal)
                || line.StartsWith($"Unit {unit.Name} ", StringComparison.Ordinal))]
            : [];

    /// <summary>The lines that systemd drops, in whole or in part. Its own messages are not shown, because they quote values.</summary>
    public static IEnumerable<SkippedLine> FindSkipped(UnitFiles unit) =>
        from message in unit.Analysis.Messages.Select(static text => Ignored().Match(text))
        where message.Success
        let path = message.Groups["path"].Value
        where unit.Paths.Select(RealFileSystem.Instance.ResolvePath).Contains(RealFileSystem.Instance.ResolvePath(path))
        let number = int.Parse(message.Groups["line"].Value)
        let line = EnvironmentFile.ReadLeniently(path).Split('\n').ElementAtOrDefault(number - 1) ?? ""
        select SkippedLine.DescribeInUnit(path, number, line);

    /// <param name="withInstalled">Whether a unit that is not installed also gets systemd's folders, and so the drop-ins there.</param>
    internal static UnitAnalysis Analyze(UnitFiles unit, bool withInstalled = false)
    {
        ProgramResult? result = Run(unit, withInstalled);
        return new UnitAnalysis(
            Entry().Matches(result?.Text ?? "")
                .ToLookup(static entry => entry.Groups["label"].Value, static entry => entry.Groups["value"].Value),
            [.. from message in Message().Matches(result?.Error ?? "")
                where int.Parse(message.Groups["priority"].Value) % SyslogLevels != DebugLevel
                select message.Groups["text"].Value],
            HasFailed: result is { ExitCode: not 0 });
    }

    private static bool IsFoundByName(UnitFiles unit) => UnitFiles.Folders.Contains(Path.GetDirectoryName(unit.Paths[0]));

    /// <returns>Null if the tool is not installed, or the unit is a template, for which it would invent an instance.</returns>
    private static ProgramResult? Run(UnitFiles unit, bool withInstalled)
    {
        try
        {
            bool isFoundByName = IsFoundByName(unit);
            ProcessStartInfo start = Programs.Prepare("systemd-analyze", "verify", "--man=no", isFoundByName ? unit.Name : unit.Paths[0]);
            start.WorkingDirectory = "/";
            // It prints the values only at this level. The prefix tells its objections from the rest of what it then logs.
            (start.Environment["SYSTEMD_LOG_LEVEL"], start.Environment["SYSTEMD_LOG_TARGET"]) = ("debug", "console-prefixed");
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

    [GeneratedRegex(@"(^|; )<(?<priority>\d{1,3})>(?<text>.*?)(?=; <\d{1,3}>|$)", RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Message();

    /// <summary>An unknown escape stays in its word, although systemd says that it ignores it.</summary>
    [GeneratedRegex(
        @"^(?<path>/[^:]+):(?<line>\d{1,9}): (?!Ignoring unknown escape).*([Ii]gnoring|Unknown lvalue|Missing '=')",
        RegexOptions.ExplicitCapture, MatchMilliseconds)]
    private static partial Regex Ignored();
}
