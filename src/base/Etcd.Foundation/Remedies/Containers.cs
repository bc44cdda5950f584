namespace Etcd.Foundation.Remedies;

/// <summary>Members that run in containers. Neither the engine nor a container's name is known, so most actions have words in place of a
/// command.</summary>
public sealed class Containers(IReadOnlyList<string> machines) : Deployment
{
    private const string Start = "start the container of each member that is down, and read its log if it exits";

    public override Remedy Render(MachineAction action, string argument = "") => action switch
    {
        MachineAction.Start => InWords(Start),
        MachineAction.StartOrRecover => InWords($"{Start}. If most members are lost for good, see `etcdutl recover --help`"),
        MachineAction.ForceNewCluster => InWords("otherwise give its container ETCD_FORCE_NEW_CLUSTER=true for one start"),
        MachineAction.Upgrade => InWords("replace its container by one of the newer image, with the same volume"),
        MachineAction.ReadLog or MachineAction.ReadFailedChecks or MachineAction.ReadRepairs => InWords("read the log of its container"),
        MachineAction.FreeDiskSpace => InWords("make room on the disk of its volume"),
        MachineAction.RaiseCpuPriority => InWords("raise the CPU limit or the CPU shares of its container"),
        MachineAction.ShowMemoryLimits => InWords("raise the memory limit of its container, and --memory-limit if that is set"),
        MachineAction.StopAll => InWords("stop their containers"),
        MachineAction.PrintRecentLog => new("docker logs --since 1h CONTAINER 2>&1", machines),
        MachineAction.FindSetting => InWords("find the setting in the command, the variables or the config file of its container"),
        MachineAction.AllowWriting or MachineAction.MountForWriting => InWords($"mount {argument} into the container for writing"),
        MachineAction.ListConnections => InWords($"look for the connections to port {argument} of its container"),
        MachineAction.Run => new(argument, machines),
        // The clock, the kernel and the disks are the host's.
        _ => new SystemdService([.. machines.Select(static name => $"the host of {name}")], mayLackService: false).Render(action),
    };
}
