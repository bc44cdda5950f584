using Etcd.Doctor.Security;
using Etcd.Networking.Dns;
using Etcd.Pki.Text;

namespace Etcd.Doctor;

/// <summary>Chooses doctor's own commands for members that are pods, which have no shell and no systemd. A fix that a member has written
/// already suits its deployment, and stays as it is.</summary>
/// <remarks>A pod is recognised by its host name, because a member that is down cannot say what it is.</remarks>
internal static class PodCommands
{
    public static Finding Adapt(Finding finding)
    {
        if (PodsOf(finding.Machines) is not [_, ..] pods)
            return finding;
        finding = finding with { Fix = finding.FixForPods ?? finding.Fix };
        return finding.IsForNode
            ? finding with { Machines = [.. pods.Select(static pod => $"the node of pod {pod.Pod}")] }
            : finding with { Cure = Show(pods), Machines = [] };
    }

    public static Observation Adapt(Observation seen)
    {
        if (seen.Fix is not { Command.Length: > 0 } fix || PodsOf(seen.Machines) is not [_, ..] pods)
            return seen;
        Fix adapted = fix.Command == Cures.ReadLog
            ? new(fix.Advice, Show(pods))
            : new($"a pod has no shell, so change its spec or the chart's values. On a machine you would {fix.Advice}: {fix.Command}");
        return seen with { Fix = adapted, Machines = [] };
    }

    /// <returns>None unless all are pods.</returns>
    private static PodHost[] PodsOf(IReadOnlyList<string> machines) =>
        machines.Select(PodHost.Parse).OfType<PodHost>().ToArray() is var pods && pods.Length == machines.Count ? pods : [];

    private static string Show(PodHost[] pods) =>
        string.Join("; ", pods.Select(static pod => $"{Kubectl("describe pod", pod)}; {Kubectl("logs", pod)} --tail=50"));

    private static string Kubectl(string verb, PodHost host) =>
        $"kubectl --namespace {ShellWord.Quote(host.Namespace)} {verb} {ShellWord.Quote(host.Pod)}";
}
