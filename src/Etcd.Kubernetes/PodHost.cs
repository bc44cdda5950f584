using Etcd.Server.Boot;

namespace Etcd.Kubernetes;

/// <summary>The host name that a headless service gives a pod: POD.SERVICE.NAMESPACE.svc, with or without the cluster's domain.</summary>
internal sealed record PodHost(string Pod, string Service, string Namespace)
{
    /// <returns>Null unless the URL or name has such a host.</returns>
    public static PodHost? Parse(string url) =>
        url.Split("://")[^1].Split('.', ':') is [var pod, var service, var space, "svc", ..] ? new(pod, service, space) : null;

    /// <summary>Finds a pod's own name in the hosts file that the kubelet has written for it.</summary>
    public static PodHost? FindIn(IEnumerable<string> hostsFile, string pod) => hostsFile
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [_, var name, var alias] && alias == pod
            ? Parse(name)
            : null)
        .FirstOrDefault(host => host?.Pod == pod);

    /// <summary>Checks that a pod which advertises this host runs in its namespace. Backup tools copy a pod's settings unchanged, and a
    /// pod with those settings would act as the original.</summary>
    /// <param name="actual">The pod's namespace; null if it is not known.</param>
    /// <returns>Why the pod must not start; null if it may.</returns>
    public BootException? CheckNamespace(string? actual, StatefulSet set) => actual is null || actual == Namespace ? null : new(
        $"this pod is a copy: it runs in the namespace {actual}, and its settings have the addresses of the namespace {Namespace}",
        $"give the copy its own addresses, and then delete its pods: kubectl --namespace {actual} get statefulset {set.Name} --output yaml"
            + $" | sed 's/[.]{Namespace}[.]svc/.{actual}.svc/g' | kubectl replace --filename -");
}
