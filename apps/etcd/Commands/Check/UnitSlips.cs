using System.Text.RegularExpressions;
using Etcd.Foundation.Remedies;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>Finds the slips in a unit that systemd accepts without a word, and that the trial does not meet.</summary>
internal static partial class UnitSlips
{
    public static CheckReport AddFindings(CheckReport report, ServiceUnit unit) => report
        .WithProblems(FindSwallowedLines(unit))
        .WithWarnings([.. FindIgnoredDropIns(unit.Files), .. FindUntriedCommands(unit.Files), .. FindStayingShell(unit)]);

    private static IEnumerable<BootException> FindSwallowedLines(ServiceUnit unit) =>
        from name in unit.Variables.Keys
        where UnitKey().IsMatch(name)
        select new BootException(
            $"systemd takes a line {name}= for a variable, so the service would lack what it sets",
            "remove the backslash at the end of the line above it, or move it from the environment file into the unit");

    /// <summary>A file with another ending has been switched off on purpose, or is a backup.</summary>
    private static IEnumerable<string> FindIgnoredDropIns(UnitFiles unit) =>
        from path in unit.DropInFolders.Except(unit.Hidden).SelectMany(Directory.EnumerateFiles)
        where !Path.HasExtension(path) && !path.EndsWith('~')
        select $"systemd ignores {path}, because its name does not end in .conf";

    private static string[] FindUntriedCommands(UnitFiles unit) => unit.Values("ExecStartPre").Any(static line => line is not ['-', ..])
        ? ["the commands of ExecStartPre= were not tried, because they may change something. If one fails, the service does not start"]
        : [];

    /// <summary>Only the unit's first process may report that it is ready. Of the shells, only bash always makes way for its command.
    /// </summary>
    private static string[] FindStayingShell(ServiceUnit unit) =>
        unit.Command is [var shell, "-c" or "-ec", var script] && Path.GetFileName(shell) is "sh" or "dash"
        && !ServiceUnit.Words(script).Contains("exec") && unit.Files.Values("Type").LastOrDefault() == "notify"
        && unit.Files.Values("NotifyAccess").LastOrDefault() != "all"
            ? [$"systemd may never learn that etcd is ready, because {shell} starts it; write exec before it, with "
                + $"`{SystemdService.Command("edit", unit.Name)}`"]
            : [];

    [GeneratedRegex(@"^(Environment(File)?|Exec[A-Z][a-z]\w*|User|Group|(Load|Set)Credential\w*)$", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex UnitKey();
}
