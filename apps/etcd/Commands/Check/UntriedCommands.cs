using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>Judges the commands of a unit that the trial does not run. Only a real start proves them, so one that has changed since the
/// running member started fails the check, and no package stops that member. Any other is a warning.</summary>
internal static class UntriedCommands
{
    public static CheckReport AddFindings(CheckReport report, ServerLaunch service)
    {
        foreach ((string doubt, string fix, string[] files) in Find(service.Unit!))
        {
            DateTime? start = MemberProcess.Find(service)?.ReadStartTime();
            report = files.FirstOrDefault(path => HasChangedSince(path, start)) is { } changed
                ? report.WithProblems("commands", new BootException($"{changed} has changed since the member started, and {doubt}", fix))
                : report.WithWarnings([doubt]);
        }
        return report;
    }

    private static IEnumerable<(string Doubt, string Fix, string[] Files)> Find(ServiceUnit unit)
    {
        foreach (string key in ServiceUnit.OtherCommands)
        {
            string[] files =
            [
                .. from line in unit.Files.Lines(key)
                   let program = ServiceUnit.NeededProgramOf(line.Value)
                   where program is not null
                   from path in IsOperators(program) ? [line.Path, program] : new[] { line.Path }
                   select path,
            ];
            if (files.Length > 0)
            {
                yield return (
                    $"the commands of {key}= were not tried, because they may change something. If one fails, the service does not start",
                    "make sure that they work as the service's user, and that the cluster can spare this member. Then restart it yourself: "
                        + $"{SystemdService.Reload} && {SystemdService.Command("restart", unit.Name)}",
                    files);
            }
        }
        // Only the unit's first process may report that it is ready.
        if (ShellCommand.MayStay(unit.Command) && unit.Files.Values("Type").LastOrDefault() == "notify"
            && unit.Files.Values("NotifyAccess").LastOrDefault() != "all")
        {
            yield return (
                $"systemd may never learn that etcd is ready, because {unit.Command[0]} starts it without exec",
                $"write exec before etcd's path, with `{SystemdService.Command("edit", unit.Name)}`",
                [unit.Files.Lines("ExecStart").Last().Path]);
        }
    }

    /// <summary>Updates replace the system's own programs all the time.</summary>
    private static bool IsOperators(string program) => program is ['/', ..] && File.Exists(program)
        && RealFileSystem.Instance.ResolvePath(program).Split('/') is not ([_, "bin" or "sbin", ..] or [_, "usr", not "local", ..]);

    /// <summary>A file that is moved or unpacked into its place keeps its date, so this goes by the time of its inode.</summary>
    private static bool HasChangedSince(string path, DateTime? start) => FileStatus.VersionOf(path)?.ChangedAt > start
        || (new FileInfo(path) is { LinkTarget: not null } link && link.LastWriteTimeUtc > start);
}
