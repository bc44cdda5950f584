using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Files;
using Etcd.Foundation.Threading;
using Etcd.Networking.Dialling;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes.Api;

/// <summary>Sends requests to the Kubernetes API with the pod's service account, and explains their failures. Thread-safe.</summary>
internal sealed class ApiConnection : IDisposable
{
    private const int MaxResponseBytes = 4 << 20, WatchSeconds = 300;
    private const string OwnAccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5), s_longestPause = TimeSpan.FromMinutes(1);

    private readonly HttpClient _http;
    private readonly string _accountFolder;
    private readonly TimeProvider _clock;
    private volatile Pause? _pause;

    /// <param name="accountFolder">Has the account's token, its namespace and the CA. The kubelet replaces these files.</param>
    public ApiConnection(Uri server, string accountFolder, TimeProvider clock)
    {
        (_accountFolder, _clock) = (accountFolder, clock);
        _http = new(NewHandler(Path.Combine(accountFolder, "ca.crt")))
        {
            BaseAddress = server,
            Timeout = s_timeout,
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
        Responses = new ResponseCache(WatchAsync, clock);
    }

    public string OwnNamespace => field ??= ReadAccountFile("namespace");

    public ResponseCache Responses { get; }

    /// <exception cref="BootException">This process does not run in a pod.</exception>
    public static ApiConnection OfThisPod()
    {
        string? host = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST");
        if (string.IsNullOrEmpty(host) || !ushort.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), out ushort port))
        {
            throw new BootException(
                "--statefulset needs the Kubernetes API, and KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set",
                "run it in a pod, or list the pods in --initial-cluster");
        }
        return new(new UriBuilder(Uri.UriSchemeHttps, host, port).Uri, OwnAccountFolder, TimeProvider.System);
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

    /// <exception cref="KubernetesException">The request has failed.</exception>
    public Task<T> SendAsync<T>(
        HttpMethod method, string path, JsonObject? body, Func<JsonNode, T> read, CancellationToken cancellationToken)
    {
        return ExchangeAsync(method, path, body, HttpCompletionOption.ResponseContentRead, ParseAsync, cancellationToken);

        async Task<T> ParseAsync(HttpContent content) =>
            read(JsonNode.Parse(await content.ReadAsStringAsync(cancellationToken)) ?? throw new FormatException("it is null"));
    }

    public void Dispose()
    {
        Responses.Dispose();
        _http.Dispose();
    }

    private static SocketsHttpHandler NewHandler(string caFile)
    {
        SocketsHttpHandler handler = OutgoingHttp.NewHandler(
            (sender, shown, chain, errors) => ServerCertificateCheck.By(OutgoingHttp.ReadCas(caFile))(sender, shown, chain, errors));
        // A proxy that the pod has for its bucket cannot reach an address inside the cluster.
        (handler.UseProxy, handler.ConnectTimeout) = (false, TimeSpan.FromSeconds(2));
        // Without pings, a watch on a dead connection would look like an object that does not change.
        (handler.KeepAlivePingDelay, handler.KeepAlivePingTimeout) = (s_timeout, s_timeout);
        return handler;
    }

    /// <inheritdoc cref="ResponseCache.Watch"/>
    private async Task WatchAsync(string path, Action changed, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(TimeSpan.FromSeconds(WatchSeconds) + s_timeout);
        await ExchangeAsync(
            HttpMethod.Get, $"{path}&timeoutSeconds={WatchSeconds}", body: null, HttpCompletionOption.ResponseHeadersRead, FollowAsync,
            cancellationToken);

        async Task<bool> FollowAsync(HttpContent content)
        {
            await using Stream events = await content.ReadAsStreamAsync(limit.Token);
            byte[] ignored = new byte[4096];
            while (await events.ReadAsync(ignored, limit.Token) > 0)
                changed();
            return true;
        }
    }

    private async Task<T> ExchangeAsync<T>(
        HttpMethod method, string path, JsonObject? body, HttpCompletionOption completion, Func<HttpContent, Task<T>> readAsync,
        CancellationToken cancellationToken)
    {
        await ThreadRules.MoveToPool();
        string resource = path[path.IndexOf("namespaces/", StringComparison.Ordinal)..];
        if (_pause is { } pause && _clock.GetElapsedTime(pause.Since) < pause.Length)
            throw new KubernetesException($"{method} {resource}: Kubernetes has asked for a pause", "check the load of the API server");
        try
        {
            using var request = new HttpRequestMessage(method, path) { Version = HttpVersion.Version20 };
            request.Headers.Authorization = new("Bearer", ReadAccountFile("token"));
            string type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
            request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, type);
            using HttpResponseMessage response = await _http.SendAsync(request, completion, cancellationToken);
            if (response.IsSuccessStatusCode)
                return await readAsync(response.Content);
            if (response.Headers.RetryAfter?.Delta is { } asked)
                _pause = new Pause(_clock.GetTimestamp(), asked < s_longestPause ? asked : s_longestPause);
            throw new KubernetesException($"{method} {resource}: Kubernetes responds with {(int)response.StatusCode}", FixFor(response))
            {
                IsMissing = response.StatusCode == HttpStatusCode.NotFound,
                IsForbidden = response.StatusCode == HttpStatusCode.Forbidden,
            };
        }
        catch (Exception failure) when (OutgoingHttp.TlsProblemIn(failure) is { } problem)
        {
            throw new KubernetesException(
                $"{method} {resource}: TLS with the Kubernetes API fails: {problem}",
                $"check the certificate of {_http.BaseAddress}, and that the ConfigMap kube-root-ca.crt has its CA");
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            string cause = failure is OperationCanceledException ? "no response in time" : failure.GetBaseException().Message;
            throw new KubernetesException(
                $"{method} {resource}: cannot reach the Kubernetes API: {cause}",
                $"check that network policies let the pod reach {_http.BaseAddress}");
        }
        catch (Exception failure) when (failure is JsonException or FormatException or InvalidOperationException)
        {
            throw new KubernetesException(
                $"{method} {resource}: the response cannot be read: {failure.Message}", $"check what serves {_http.BaseAddress}");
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
            return InputLimit.Secret.ReadText(Path.Combine(_accountFolder, name)).Trim();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new KubernetesException(
                $"cannot read the pod's service account: {failure.Message}", "set automountServiceAccountToken to true in the pod");
        }
    }

    /// <summary>The time without requests that a <c>Retry-After</c> header has asked for.</summary>
    private sealed record Pause(long Since, TimeSpan Length);
}
