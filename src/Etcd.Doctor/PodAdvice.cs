using Etcd.Pki.Text;

namespace Etcd.Doctor;

/// <summary>A pod has no shell and no systemd, so a command for its machine runs on its node, or gives way to one that shows the pod.
/// </summary>
internal static class PodAdvice
{
    public static Finding Adapt(Finding finding)
    {
        Pod[] pods = [.. finding.Machines.Select(PodOf).OfType<Pod>()];
        if (pods.Length == 0 || pods.Length < finding.Machines.Count)
            return finding;
        if (finding.Cure == Cures.StartServiceOrRecover)
            finding = finding with { Fix = "if their volumes are lost for good, see \"Most volumes are lost\" in docs/kubernetes.md" };
        return finding.IsForNode
            ? finding with { Machines = [.. pods.Select(static pod => $"the node of pod {pod.Name}")] }
            : finding with { Cure = string.Join("; ", pods.Select(Show)), Machines = [] };
    }

    /// <returns>Null unless a headless service gives the host that name: POD.SERVICE.NAMESPACE.svc, with or without a domain.</returns>
    private static Pod? PodOf(string host) => host.Split('.') is [var name, _, var space, "svc", ..] ? new(name, space) : null;

    private static string Show(Pod pod)
    {
        string kubectl = $"kubectl --namespace {ShellWord.Quote(pod.Namespace)}", name = ShellWord.Quote(pod.Name);
        return $"{kubectl} describe pod {name}; {kubectl} logs {name} --tail=50";
    }

    private sealed record Pod(string Name, string Namespace);
}
