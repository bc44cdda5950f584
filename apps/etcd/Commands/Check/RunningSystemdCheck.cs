using System.ComponentModel;
using System.Globalization;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>Asks the running systemd what the trial does not show: what it has only until the next reboot.</summary>
internal static class RunningSystemdCheck
{
    /// <param name="dataFolders">Those of the member's data and log.</param>
    public static CheckReport AddFindings(CheckReport report, UnitFiles unit, IEnumerable<string> dataFolders, bool isRunning) => report
        .WithWarnings(isRunning ? FindUnloadedChanges(unit) : [])
        .WithWarnings([.. FindPassingVariables(unit), .. dataFolders.SelectMany(FindPassingMount)]);

    private static ProgramResult? Ask(string program, params string[] arguments)
    {
        try
        {
            return Programs.Run(Programs.Prepare(program, arguments));
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static string Show(string unit, string property) =>
        Ask("systemctl", "show", "--value", $"--property={property}", unit)?.Text ?? "";

    /// <summary>A reboot reads the unit's files, but a restart uses what systemd has loaded.</summary>
    private static string[] FindUnloadedChanges(UnitFiles unit) => Show(unit.Name, "NeedDaemonReload") == "yes"
        ? [$"systemd has not loaded the latest changes to {unit.Name}; before a restart, run: {SystemdService.Reload}"]
        : [];

    private static IEnumerable<string> FindPassingVariables(UnitFiles unit) =>
        from line in (Ask("systemctl", "show-environment")?.Text ?? "").Split('\n')
        let name = line.Split('=')[0]
        where name.StartsWith("ETCD_", StringComparison.Ordinal) || ServiceVariables.Secrets.Contains(name)
            || (name != "PATH" && unit.Values("ExecStart").Any(start => start.Contains($"${{{name}}}", StringComparison.Ordinal)))
        select $"systemd gives {name} to every service, which a reboot ends if it is from `{SystemdService.SetEnvironment}`; "
            + "move it into the member's settings";

    /// <summary>Containers and ZFS also mount without a unit, but do so before the services start.</summary>
    private static IEnumerable<string> FindPassingMount(string folder)
    {
        if (Ask("findmnt", "--noheadings", "--first-only", "--output=TARGET", "--target", RealFileSystem.Instance.ResolvePath(folder))
            is { ExitCode: 0, Text: not "/" and var mount } && Show(mount, "FragmentPath") == ""
            && SinceBoot(mount) > SinceBoot("basic.target") && Ask("findmnt", "--fstab", "--mountpoint", mount) is { ExitCode: not 0 })
        {
            yield return $"{folder} is on {mount}, which was mounted after the boot and is not in /etc/fstab. Without it, the member "
                + $"has no data; add it there, and add RequiresMountsFor={mount} to the unit";
        }

        static long SinceBoot(string unit) =>
            long.TryParse(Show(unit, "ActiveEnterTimestampMonotonic"), CultureInfo.InvariantCulture, out long time) ? time : 0;
    }
}
