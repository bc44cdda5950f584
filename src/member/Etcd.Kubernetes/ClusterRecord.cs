using System.Globalization;
using Etcd.Certificates.Errors;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Cluster;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.Kubernetes;

/// <summary>What the pods must still know when their volumes are gone (docs/formats/joining.md#the-record-of-a-statefulset).</summary>
/// <param name="ClusterId">0 before the cluster is founded.</param>
/// <param name="Authority">Null before that, and without <c>--ca-dir</c>.</param>
internal sealed record ClusterRecord(ulong ClusterId, ClusterAuthority? Authority)
{
    private const string IdKey = RecordSecret.ClusterIdKey, VersionKey = "version", CasKey = "cas", Version = "1";

    /// <summary>The chart adds it to a Secret that names a cluster, because <c>helm upgrade --force</c> drops the data.</summary>
    private const string BegunAnnotation = "etcd/has-begun";

    public static ClusterRecord None { get; } = new(0, null);

    /// <summary>The Secret named a cluster, and a replace has emptied it.</summary>
    public bool WasEmptied { get; private init; }

    private string SecretVersion { get; init; } = "";

    /// <exception cref="KubernetesException">It is damaged, or of a later version.</exception>
    public static ClusterRecord Parse(KubernetesData secret, RecordSecret source)
    {
        string name = source.Name, fix = $"if members run, empty the Secret, and their leader fills it again: {source.CommandToEmpty}";
        if (secret[VersionKey] is not ("" or Version) and var later)
        {
            throw new KubernetesException(
                $"the Secret {name} has format version {later}, and this release reads version {Version}", "use a newer image");
        }
        ulong id = 0;
        if (secret[IdKey].Trim() is { Length: > 0 } hex
            && !ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id))
        {
            throw new KubernetesException($"{IdKey} in the Secret {name} is not a cluster's id", fix);
        }
        try
        {
            return new(id, secret[CasKey].Length > 0 ? ClusterAuthority.Parse(secret[CasKey]) : null)
            {
                SecretVersion = secret.Version,
                WasEmptied = secret.Annotations.Contains(BegunAnnotation) && !secret.Values.ContainsKey(IdKey),
            };
        }
        catch (PkiException unusable) when (unusable.IsUnsupportedKey())
        {
            throw new KubernetesException($"this image cannot use {CasKey} in the Secret {name}", unusable.Fix);
        }
        catch (PkiException damage)
        {
            throw new KubernetesException($"cannot read {CasKey} in the Secret {name}: {damage.Message}", fix);
        }
    }

    /// <returns>Why a pod with that cluster's data does not belong to this StatefulSet; null if it does.</returns>
    public BootException? FindMismatch(ulong clusterId, StatefulSet set) => ClusterId == 0 || ClusterId == clusterId ? null : new(
        $"this pod's data is of cluster {clusterId:x}, and the Secret {set.Secret.Name} names cluster {ClusterId:x}",
        "if this volume has the right cluster, as after its recovery, and no pod serves the other one, run: "
            + set.Secret.CommandToRecord(clusterId));

    public KubernetesData ToData() => new(
        new Dictionary<string, string>
        {
            [VersionKey] = Version,
            [IdKey] = ClusterId == 0 ? "" : $"{ClusterId:x}",
            [CasKey] = Authority?.ToText() ?? "",
        },
        SecretVersion);

    /// <summary>Leaves the keys out.</summary>
    public override string ToString() => $"cluster {ClusterId:x}";
}
