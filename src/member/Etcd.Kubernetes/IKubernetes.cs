using Etcd.Server.Boot;

namespace Etcd.Kubernetes;

/// <summary>What a pod asks of the Kubernetes API, in one namespace. Thread-safe.</summary>
/// <exception cref="KubernetesException">From each method: the API does not respond, denies it, or lacks the object.</exception>
internal interface IKubernetes
{
    string Namespace { get; }

    /// <summary>The same API for jobs that poll. Its reads cost no request while the object is unchanged, and may lag a little.</summary>
    IKubernetes Cached { get; }

    /// <param name="name">Null for the pod's own.</param>
    IKubernetes InNamespace(string? name);

    Task<int> ReadFirstOrdinalAsync(string statefulSet, CancellationToken cancellationToken);

    Task<int> ReadReplicasAsync(string statefulSet, CancellationToken cancellationToken);

    Task<bool> HasClaimAsync(string name, CancellationToken cancellationToken);

    Task<KubernetesData> ReadConfigMapAsync(string name, CancellationToken cancellationToken);

    Task<KubernetesData> ReadSecretAsync(string name, CancellationToken cancellationToken);

    /// <summary>Sets those keys, unless the Secret has changed since that version.</summary>
    Task UpdateSecretAsync(string name, KubernetesData changes, CancellationToken cancellationToken);

    /// <summary>Adds a warning to the events of the pod.</summary>
    Task WarnAsync(string pod, string message, CancellationToken cancellationToken);
}

/// <summary>The content of a Secret or a ConfigMap.</summary>
/// <param name="Version">Its resourceVersion.</param>
internal sealed record KubernetesData(IReadOnlyDictionary<string, string> Values, string Version)
{
    /// <summary>Identifies the object. A replace keeps it, and an object that is deleted and created again gets another.</summary>
    public string Uid { get; init; } = "";

    /// <summary>The names of its annotations.</summary>
    public IReadOnlyList<string> Annotations { get; init; } = [];

    /// <summary>Empty for a key that it lacks.</summary>
    public string this[string key] => Values.GetValueOrDefault(key, "");
}

internal sealed class KubernetesException(string message, string fix) : BootException(message, fix)
{
    /// <summary>There is no such object.</summary>
    public bool IsMissing { get; init; }

    /// <summary>The pod lacks the right, which is also the response for a namespace that does not exist.</summary>
    public bool IsForbidden { get; init; }
}
