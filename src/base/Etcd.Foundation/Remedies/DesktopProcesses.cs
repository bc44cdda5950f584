namespace Etcd.Foundation.Remedies;

/// <summary>Members that a developer has started on this machine, which is not Linux. No service knows their command lines or keeps
/// their logs, so most actions have words in place of a command.</summary>
public sealed class DesktopProcesses : Deployment
{
    private const string Start = "start each member that is down with the same command as before";

    public override Remedy Render(MachineAction action, string argument = "") => action switch
    {
        MachineAction.Start => InWords(Start),
        MachineAction.StartOrRecover => InWords($"{Start}. If most members are lost for good, see `etcdutl recover --help`"),
        MachineAction.ForceNewCluster => InWords("otherwise add --force-new-cluster to its command for one start"),
        MachineAction.Upgrade => InWords("stop it, and start the newer program with the same flags"),
        MachineAction.ReadLog or MachineAction.ReadFailedChecks or MachineAction.ReadRepairs =>
            InWords("read its standard error, or the file of --log-outputs"),
        MachineAction.ReadKernelLog => InWords("look for errors of that disk in the system's log"),
        MachineAction.FreeDiskSpace => InWords("make room on that disk"),
        MachineAction.RaiseDiskPriority or MachineAction.RaiseCpuPriority => InWords("end the programs that keep this machine busy"),
        MachineAction.ShowMemoryLimits => InWords("start it with a higher --memory-limit"),
        MachineAction.SynchronizeClock => InWords("let the system set its clock automatically"),
        MachineAction.StopAll => InWords("end their processes"),
        MachineAction.PrintRecentLog => new("cat LOGFILE", []),
        MachineAction.FindSetting => InWords("find the setting in its command, its variables or its config file"),
        MachineAction.AllowWriting or MachineAction.MountForWriting => InWords($"make {argument} writable"),
        MachineAction.ListConnections => new("netstat -an", [], $"look for the connections to port {argument}"),
        MachineAction.Run => new(argument, []),
        _ => throw new ArgumentOutOfRangeException(nameof(action)),
    };
}
