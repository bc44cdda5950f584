using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>Finds the running member of a unit or a pod, which has the arguments and variables that its files only hint at.</summary>
public static class MemberProcess
{
    /// <summary>A shell or a container engine may give the server any other settings.</summary>
    public static bool IsEtcd(string program) =>
        Path.GetFileName(program) is var name && name.StartsWith("etcd", StringComparison.Ordinal) && name is not ("etcdctl" or "etcdutl");

    /// <returns>Null unless exactly one server runs in that unit.</returns>
    public static RunningProcess? FindIn(string unit) => FindOnly((process, _) => process.ReadService() == unit);

    /// <returns>Null unless exactly one server that this user can see listens on one of these ports.</returns>
    public static RunningProcess? FindListener(int[] ports) =>
        FindOnly((process, _) => process.ReadListeningPorts().Intersect(ports).Any());

    /// <returns>Null if it does not run, or this user cannot see it.</returns>
    public static RunningProcess? Find(ServerLaunch launch)
    {
        string[] known = [.. launch.Arguments.Where(static word => !Placeholder.IsIn(word))];
        return (launch.Unit is { } unit ? FindIn(unit.Name) : null) ?? FindByData(launch)
            ?? FindOnly((_, command) => known.Length > 0 && command.Length == launch.Arguments.Count + 1 && !known.Except(command).Any());
    }

    private static RunningProcess? FindByData(ServerLaunch launch)
    {
        string? data =
            MemberSettings.FindOutsideConfigFile(MemberSettings.DataDirectory, launch.Arguments, launch.Variables, static _ => { });
        return data is not null
            && RealFileSystem.Instance.FindLockHolder(Path.Combine(launch.WorkingDirectory, data, "member/snap/db")) is { } id
            ? new RunningProcess(id)
            : null;
    }

    private static RunningProcess? FindOnly(Func<RunningProcess, string[], bool> fits) => RunningProcess.List()
        .Where(process => process.ReadCommand() is [var program, ..] command && IsEtcd(program) && fits(process, command))
        .Take(2).ToArray() is [var only] ? only : null;
}
