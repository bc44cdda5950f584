using Etcd.Pki.Text;

namespace Etcd.Doctor;

/// <summary>A pod has no shell and no systemd, so a command for its machine gives way to one that shows the pod.</summary>
internal static class PodAdvice
{
    public static Finding Adapt(Finding finding)
    {
        string?[] commands = [.. finding.Machine.Split(" and ").Select(Show)];
        return commands.Contains(null) ? finding : finding with { Cure = string.Join("; ", commands), Machine = "" };
    }

    /// <returns>Null unless a headless service gives the host that name: POD.SERVICE.NAMESPACE.svc, with or without a domain.</returns>
    private static string? Show(string host)
    {
        if (host.Split('.') is not [var pod, _, var space, "svc", ..])
            return null;
        string kubectl = $"kubectl --namespace {ShellWord.Quote(space)}", name = ShellWord.Quote(pod);
        return $"{kubectl} describe pod {name}; {kubectl} logs {name} --tail=50";
    }
}
