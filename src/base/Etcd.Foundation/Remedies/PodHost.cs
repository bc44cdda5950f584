namespace Etcd.Foundation.Remedies;

/// <summary>The host name that a headless service gives a pod: POD.SERVICE.NAMESPACE.svc, with or without the cluster's domain.</summary>
public sealed record PodHost(string Pod, string Namespace)
{
    /// <summary>The start of a command about this pod. An empty namespace leaves the choice to kubectl.</summary>
    public string Kubectl => Namespace.Length > 0 ? ShellLine.Of($"kubectl --namespace {Namespace}") : "kubectl";

    /// <returns>Null unless the URL or name has such a host.</returns>
    public static PodHost? Parse(string url) =>
        url.Split("://")[^1].Split('.', ':') is [var pod, _, var space, "svc", ..] ? new(pod, space) : null;
}
