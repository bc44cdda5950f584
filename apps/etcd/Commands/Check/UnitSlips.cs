using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>Finds the slips in a unit that systemd accepts without a word, and that the trial does not meet.</summary>
internal static class UnitSlips
{
    public static CheckReport AddFindings(CheckReport report, ServiceUnit unit) =>
        report.WithProblems(FindSwallowedLines(unit)).WithWarnings(FindIgnoredDropIns(unit.Files));

    private static IEnumerable<BootException> FindSwallowedLines(ServiceUnit unit) =>
        from name in unit.Variables.Keys
        where SkippedLine.IsKeyOfMember(name)
        select new BootException(
            $"systemd takes a line {name}= for a variable, so the service would lack what it sets",
            "remove the backslash at the end of the line above it, or move it from the environment file into the unit");

    /// <summary>A file with another ending has been switched off on purpose, or is a backup.</summary>
    private static IEnumerable<string> FindIgnoredDropIns(UnitFiles unit) =>
        from path in unit.DropInFolders.Except(unit.Hidden).SelectMany(Directory.EnumerateFiles)
        where !Path.HasExtension(path) && !path.EndsWith('~')
        select $"systemd ignores {path}, because its name does not end in .conf";
}
