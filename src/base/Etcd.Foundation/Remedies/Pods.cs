namespace Etcd.Foundation.Remedies;

/// <summary>Members that are pods. They have no shell and no systemd, and Kubernetes starts them, so most actions show the pod's events,
/// limits and log.</summary>
public sealed class Pods(params PodHost[] pods) : Deployment
{
    private string Show =>
        string.Join("; ", pods.Select(static pod => $"{Kubectl("describe pod", pod)}; {Kubectl("logs", pod)} --tail=50"));

    public override Remedy Render(MachineAction action, string argument = "") => action switch
    {
        MachineAction.SynchronizeClock or MachineAction.ReadKernelLog or MachineAction.RaiseDiskPriority =>
            new SystemdService([.. pods.Select(static pod => $"the node of pod {pod.Pod}")], mayLackService: false).Render(action),
        MachineAction.StartOrRecover =>
            new(Show, [], "if their volumes are lost for good, see \"Most volumes are lost\" in docs/deploy/kubernetes.md"),
        MachineAction.ReadRepairs => InWords($"read `{Kubectl("logs", pods[0])} | grep server/repair`"),
        MachineAction.PrintRecentLog => new($"{Kubectl("logs", pods[0])} --since=1h", []),
        _ => new(Show, []),
    };

    private static string Kubectl(string verb, PodHost host) => ShellLine.Of($"{host.Kubectl:ready} {verb:ready} {host.Pod}");
}
