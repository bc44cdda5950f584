using Etcd.Foundation;

namespace Etcd.Kubernetes.Clients;

/// <summary>Keeps two releases that name the same Secret from overwriting each other's keys. One caller at a time.</summary>
/// <remarks>Helm rejects the second release, but rendered manifests apply without an error.</remarks>
internal sealed class SecretOwners(StatefulSet set)
{
    /// <summary>The key of a Secret that names the release which fills it.</summary>
    public const string Key = "owner";

    /// <summary>The other release that last had each client's Secret. A replace empties the Secret, and must not hand it over.</summary>
    private readonly Dictionary<string, (string Uid, string Owner)> _foreign = [];

    /// <summary>The value ends with the Secret's namespace, so that it does not count in a copy of that namespace.</summary>
    public string ValueIn(IKubernetes home) => $"{set.Kubernetes!.Namespace}/{set.Name}/{home.Namespace}";

    /// <param name="hasForeignKey">Decides for a Secret that is filled, but names no owner.</param>
    /// <exception cref="KubernetesException">Another release fills the Secret.</exception>
    public void Check(IKubernetes home, DeclaredClient client, KubernetesData secret, bool hasForeignKey)
    {
        bool wasForeign = _foreign.Remove(client.Name, out (string Uid, string Owner) last) && last.Uid == secret.Uid;
        string? owner = secret[Key] == ValueIn(home) ? null
            : secret[Key].Split('/') is [var from, var release, var to] && to == home.Namespace ? $"{release} in the namespace {from}"
            : wasForeign ? last.Owner
            // Stored by sharp.5: Secrets that name no owner.
            : hasForeignKey ? "another cluster"
            : null;
        if (owner is null)
            return;
        _foreign[client.Name] = (secret.Uid, owner);
        string name = client.SecretOf(set);
        string patch = $"stringData: {{{Key}: {ValueIn(home)}}}";
        throw new KubernetesException(
            $"client {client.Name}: the Secret {name} in the namespace {home.Namespace} is filled by {owner}",
            $"set clients.{client.Name}.secretName to another name; or, to take the Secret over, run: "
                + ShellLine.Of($"kubectl --namespace {home.Namespace} patch secret {name} --patch {patch}"));
    }
}
