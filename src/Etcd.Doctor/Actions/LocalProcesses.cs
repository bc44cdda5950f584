using Etcd.Doctor.Security;
using Etcd.Pki.Checking;

namespace Etcd.Doctor.Actions;

/// <summary>Members that a developer has started on this machine, which is not Linux. No service knows their command lines or keeps
/// their logs, so most actions have words in place of a command.</summary>
internal sealed class LocalProcesses : Deployment
{
    private const string Start = "start each member that is down with the same command as before";

    public override Instruction Render(MachineAction action, string argument = "") => action switch
    {
        MachineAction.Start => InWords(Start),
        MachineAction.StartOrRecover => InWords($"{Start}. If most members are lost for good, see `etcdutl recover --help`"),
        MachineAction.ForceNewCluster => InWords("otherwise add --force-new-cluster to its command for one start"),
        MachineAction.Upgrade => InWords("stop it, and start the newer program with the same flags"),
        MachineAction.ReadLog or MachineAction.ReadFailedChecks => InWords("read its standard error, or the file of --log-outputs"),
        MachineAction.ReadKernelLog => InWords("look for errors of that disk in the system's log"),
        MachineAction.FreeDiskSpace => InWords("make room on that disk"),
        MachineAction.RaiseDiskPriority or MachineAction.RaiseCpuPriority => InWords("end the programs that keep this machine busy"),
        MachineAction.ShowMemoryLimits => InWords("start it with a higher --memory-limit"),
        MachineAction.SynchronizeClock => InWords("let the system set its clock automatically"),
        MachineAction.RenewWithKubeadm => new(Kubeadm.Renew, []),
        MachineAction.ListConnections => new("netstat -an", [], $"look for the connections to port {argument}"),
        MachineAction.RunEtcdctl => new(argument, []),
        _ => throw new ArgumentOutOfRangeException(nameof(action)),
    };

    protected override Observation RenderScript(Observation seen, Fix fix) => seen;

    private static Instruction InWords(string advice) => new("", [], advice);
}
