using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Etcd.Cryptography.Certificates;
using Etcd.Foundation.Threading;
using Etcd.Networking.Dialling;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes;

/// <summary>The API of the Kubernetes cluster that this pod runs in, with the pod's service account.</summary>
/// <param name="accountFolder">Has its token, its namespace and the CA. The kubelet replaces these files.</param>
internal sealed class KubernetesApi(Uri server, string accountFolder, string podUid) : IKubernetes, IDisposable
{
    private const int MaxResponseBytes = 4 << 20;
    private const string OwnAccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

    private readonly HttpClient _http = new(NewHandler(Path.Combine(accountFolder, "ca.crt")))
    {
        BaseAddress = server,
        Timeout = TimeSpan.FromSeconds(5),
        MaxResponseContentBufferSize = MaxResponseBytes,
    };

    public string Namespace => field ??= ReadAccountFile("namespace");

    /// <exception cref="BootException">This process does not run in a pod.</exception>
    public static KubernetesApi OfThisPod()
    {
        string? host = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST");
        if (string.IsNullOrEmpty(host) || !ushort.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), out ushort port))
        {
            throw new BootException(
                "--statefulset needs the Kubernetes API, and KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set",
                "run it in a pod, or list the pods in --initial-cluster");
        }
        return new(
            new UriBuilder(Uri.UriSchemeHttps, host, port).Uri, OwnAccountFolder,
            Environment.GetEnvironmentVariable("POD_UID") ?? "");
    }

    /// <summary>Finds the namespace that this process runs in, also in a pod that has no service account.</summary>
    /// <returns>Null if nothing says which it is.</returns>
    public static string? FindOwnNamespace(string pod)
    {
        const string Path = $"{OwnAccountFolder}/namespace";
        try
        {
            return File.Exists(Path) ? File.ReadAllText(Path).Trim() : PodNamespace.FindIn(File.ReadLines("/etc/hosts"), pod);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public Task<int> ReadReplicasAsync(string statefulSet, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get, "apis/apps/v1", $"statefulsets/{statefulSet}/scale", body: null,
        static scale => (int?)scale["spec"]?["replicas"] ?? 0, cancellationToken);

    public async Task<bool> HasClaimAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(HttpMethod.Get, "api/v1", $"persistentvolumeclaims/{name}", null, static _ => true, cancellationToken);
        }
        catch (KubernetesException missing) when (missing.IsMissing)
        {
            return false;
        }
    }

    public Task<KubernetesData> ReadConfigMapAsync(string name, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get, "api/v1", $"configmaps/{name}", body: null, static map => DataOf(map, static text => text), cancellationToken);

    public Task<KubernetesData> ReadSecretAsync(string name, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get, "api/v1", $"secrets/{name}", body: null,
        static secret => DataOf(secret, static text => Encoding.UTF8.GetString(Convert.FromBase64String(text))), cancellationToken);

    public Task UpdateSecretAsync(string name, KubernetesData changes, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Patch, "api/v1", $"secrets/{name}",
        new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = changes.Version },
            ["stringData"] = new JsonObject(changes.Values.Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value))),
        },
        static _ => true, cancellationToken);

    public Task WarnAsync(string pod, string message, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Post, "api/v1", "events",
        new JsonObject
        {
            ["metadata"] = new JsonObject { ["generateName"] = $"{pod}." },
            ["involvedObject"] = new JsonObject { ["kind"] = "Pod", ["namespace"] = Namespace, ["name"] = pod, ["uid"] = podUid },
            ["type"] = "Warning",
            ["reason"] = "NeedsAttention",
            ["message"] = message,
            ["source"] = new JsonObject { ["component"] = "etcd" },
            ["firstTimestamp"] = $"{TimeProvider.System.GetUtcNow():s}Z",
        },
        static _ => true, cancellationToken);

    public void Dispose() => _http.Dispose();

    private static KubernetesData DataOf(JsonNode found, Func<string, string> decode) => new(
        (found["data"]?.AsObject() ?? []).ToDictionary(static each => each.Key, each => decode((string?)each.Value ?? "")),
        (string?)found["metadata"]?["resourceVersion"] ?? throw new FormatException("it has no resourceVersion"))
    {
        Uid = (string?)found["metadata"]?["uid"] ?? "",
        Annotations = [.. (found["metadata"]?["annotations"]?.AsObject() ?? []).Select(static each => each.Key)],
    };

    private static SocketsHttpHandler NewHandler(string caFile)
    {
        SocketsHttpHandler handler = OutgoingHttp.NewHandler(
            (sender, shown, chain, errors) => ServerCertificateCheck.By(OutgoingHttp.ReadCas(caFile))(sender, shown, chain, errors));
        // A proxy that the pod has for its bucket cannot reach an address inside the cluster.
        (handler.UseProxy, handler.ConnectTimeout) = (false, TimeSpan.FromSeconds(2));
        return handler;
    }

    private async Task<T> SendAsync<T>(
        HttpMethod method, string group, string resource, JsonObject? body, Func<JsonNode, T> read, CancellationToken cancellationToken)
    {
        await ThreadRules.MoveToPool();
        (string space, string token) = (Namespace, ReadAccountFile("token"));
        try
        {
            using var request = new HttpRequestMessage(method, $"{group}/namespaces/{space}/{resource}");
            request.Headers.Authorization = new("Bearer", token);
            string type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
            request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, type);
            using HttpResponseMessage response = await _http.SendAsync(request, cancellationToken);
            string text = await response.Content.ReadAsStringAsync(cancellationToken);
            return response.IsSuccessStatusCode
                ? read(JsonNode.Parse(text) ?? throw new FormatException("it is null"))
                : throw new KubernetesException(
                    $"{method} {resource}: Kubernetes responds with {(int)response.StatusCode}", FixFor(response))
                {
                    IsMissing = response.StatusCode == HttpStatusCode.NotFound,
                };
        }
        catch (Exception failure) when (OutgoingHttp.TlsProblemIn(failure) is { } problem)
        {
            throw new KubernetesException(
                $"{method} {resource}: TLS with the Kubernetes API fails: {problem}",
                $"check the certificate of {server}, and that the ConfigMap kube-root-ca.crt has its CA");
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            string cause = failure is OperationCanceledException ? "no response in time" : failure.GetBaseException().Message;
            throw new KubernetesException(
                $"{method} {resource}: cannot reach the Kubernetes API: {cause}",
                $"check that network policies let the pod reach {server}");
        }
        catch (Exception failure) when (failure is JsonException or FormatException or InvalidOperationException)
        {
            throw new KubernetesException(
                $"{method} {resource}: the response cannot be read: {failure.Message}", $"check what serves {server}");
        }
    }

    private static string FixFor(HttpResponseMessage response) => response.StatusCode switch
    {
        HttpStatusCode.NotFound => "it is missing; helm upgrade creates it again",
        HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized => "give the pod's service account the chart's Role",
        HttpStatusCode.Conflict => "it was changed meanwhile; if this goes on, find out what else writes it",
        _ => "check the API server",
    };

    private string ReadAccountFile(string name)
    {
        try
        {
            return File.ReadAllText(Path.Combine(accountFolder, name)).Trim();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new KubernetesException(
                $"cannot read the pod's service account: {failure.Message}", "set automountServiceAccountToken to true in the pod");
        }
    }
}
