using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes;

/// <summary>Finds the namespace that a pod runs in, and compares it with the namespace in the pod's peer URL. Backup tools copy a pod's
/// settings unchanged, and a pod with those settings would act as the original.</summary>
internal static class PodNamespace
{
    /// <summary>Finds a pod's namespace in the hosts file that the kubelet has written for it.</summary>
    public static string? FindIn(IEnumerable<string> hostsFile, string pod) => hostsFile
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [_, var name, var alias] && alias == pod
            ? PodHost.Parse(name)
            : null)
        .FirstOrDefault(host => host?.Pod == pod)?.Namespace;

    /// <param name="actual">The pod's namespace; null if it is not known.</param>
    /// <returns>Why the pod must not start; null if it may.</returns>
    public static BootException? Check(string? actual, string peerUrl, StatefulSet set)
    {
        if (actual is null || PodHost.Parse(peerUrl)?.Namespace is not { } advertised || advertised == actual)
            return null;
        return new BootException(
            $"this pod is a copy: it runs in the namespace {actual}, and its settings have the addresses of the namespace {advertised}",
            "give the copy its own addresses, and then delete its pods: "
                + ShellLine.Of($"kubectl --namespace {actual} get statefulset {set.Name} "
                + $"--output yaml | sed {$"s/[.]{advertised}[.]svc/.{actual}.svc/g"} | kubectl replace --filename -"));
    }
}
