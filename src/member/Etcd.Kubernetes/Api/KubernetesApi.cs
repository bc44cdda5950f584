using System.Text;
using System.Text.Json.Nodes;

namespace Etcd.Kubernetes.Api;

/// <summary>The objects of one namespace in the real Kubernetes API.</summary>
/// <param name="otherNamespace">Null for the pod's own.</param>
internal sealed class KubernetesApi(ApiConnection connection, string? otherNamespace = null) : IKubernetes
{
    private const string StatefulSets = "statefulsets", Secrets = "secrets", ConfigMaps = "configmaps";

    public string Namespace => otherNamespace ?? connection.OwnNamespace;

    public IKubernetes Cached => new KubernetesApi(connection, otherNamespace) { ReusesResponses = true };

    private static string PodUid => Environment.GetEnvironmentVariable("POD_UID") ?? "";

    private bool ReusesResponses { get; init; }

    public IKubernetes InNamespace(string? name) => new KubernetesApi(connection, name) { ReusesResponses = ReusesResponses };

    public Task<int> ReadReplicasAsync(string statefulSet, CancellationToken cancellationToken) => ReuseAsync(
        StatefulSets, statefulSet,
        () => GetAsync(StatefulSets, $"{statefulSet}/scale", static scale => (int?)scale["spec"]?["replicas"] ?? 0, cancellationToken));

    public Task<int> ReadFirstOrdinalAsync(string statefulSet, CancellationToken cancellationToken) =>
        GetAsync(StatefulSets, statefulSet, static set => (int?)set["spec"]?["ordinals"]?["start"] ?? 0, cancellationToken);

    public async Task<bool> HasClaimAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await GetAsync("persistentvolumeclaims", name, static _ => true, cancellationToken);
        }
        catch (KubernetesException missing) when (missing.IsMissing)
        {
            return false;
        }
    }

    public Task<KubernetesData> ReadConfigMapAsync(string name, CancellationToken cancellationToken) =>
        ReuseAsync(ConfigMaps, name, () => GetAsync(ConfigMaps, name, static map => DataOf(map, static text => text), cancellationToken));

    public Task<KubernetesData> ReadSecretAsync(string name, CancellationToken cancellationToken) =>
        ReuseAsync(Secrets, name, () => GetAsync(Secrets, name, static secret => DataOf(secret, FromBase64), cancellationToken));

    public async Task UpdateSecretAsync(string name, KubernetesData changes, CancellationToken cancellationToken)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = changes.Version },
            ["stringData"] = new JsonObject(changes.Values.Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value))),
        };
        try
        {
            await connection.SendAsync(HttpMethod.Patch, $"{PathOf(Secrets)}/{name}", patch, static _ => true, cancellationToken);
        }
        finally
        {
            connection.Responses.Forget(WatchOf(Secrets, name));
        }
    }

    public Task WarnAsync(string pod, string message, CancellationToken cancellationToken) => connection.SendAsync(
        HttpMethod.Post, PathOf("events"),
        new JsonObject
        {
            ["metadata"] = new JsonObject { ["generateName"] = $"{pod}." },
            ["involvedObject"] = new JsonObject { ["kind"] = "Pod", ["namespace"] = Namespace, ["name"] = pod, ["uid"] = PodUid },
            ["type"] = "Warning",
            ["reason"] = "NeedsAttention",
            ["message"] = message,
            ["source"] = new JsonObject { ["component"] = "etcd" },
            ["firstTimestamp"] = $"{TimeProvider.System.GetUtcNow():s}Z",
        },
        static _ => true, cancellationToken);

    private static string FromBase64(string text) => Encoding.UTF8.GetString(Convert.FromBase64String(text));

    private static KubernetesData DataOf(JsonNode found, Func<string, string> decode) => new(
        (found["data"]?.AsObject() ?? []).ToDictionary(static each => each.Key, each => decode((string?)each.Value ?? "")),
        (string?)found["metadata"]?["resourceVersion"] ?? throw new FormatException("it has no resourceVersion"))
    {
        Uid = (string?)found["metadata"]?["uid"] ?? "",
        Annotations = [.. (found["metadata"]?["annotations"]?.AsObject() ?? []).Select(static each => each.Key)],
    };

    private string PathOf(string kind) => $"{(kind == StatefulSets ? "apis/apps/v1" : "api/v1")}/namespaces/{Namespace}/{kind}";

    /// <summary>Kubernetes lets a Role that names single objects watch only with this selector.</summary>
    private string WatchOf(string kind, string name) => $"{PathOf(kind)}?watch=true&fieldSelector=metadata.name%3D{name}";

    private Task<T> GetAsync<T>(string kind, string name, Func<JsonNode, T> read, CancellationToken cancellationToken) =>
        connection.SendAsync(HttpMethod.Get, $"{PathOf(kind)}/{name}", body: null, read, cancellationToken);

    private Task<T> ReuseAsync<T>(string kind, string name, Func<Task<T>> readAsync) where T : notnull =>
        ReusesResponses ? connection.Responses.ReadAsync(WatchOf(kind, name), readAsync) : readAsync();
}
