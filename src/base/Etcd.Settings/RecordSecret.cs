using Etcd.Foundation;

namespace Etcd.Settings;

/// <summary>The Secret that names a StatefulSet's cluster, and the commands that change it.</summary>
public sealed record RecordSecret(string Namespace, string Name)
{
    public const string ClusterIdKey = "cluster-id";

    public string CommandToEmpty => Patch("""{"data":null}""");

    /// <summary>Makes it name this cluster, or none for 0. It keeps the CAs.</summary>
    public string CommandToRecord(ulong clusterId) =>
        Patch($$$"""{"stringData":{"{{{ClusterIdKey}}}":"{{{(clusterId == 0 ? "" : $"{clusterId:x}")}}}"}}""");

    private string Patch(string json) => ShellLine.Of($"kubectl patch secret {Name} --namespace {Namespace} -p {json}");
}
