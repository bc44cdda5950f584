using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace Etcd.TestKit.Processes;

/// <summary>A real kube-apiserver that is started once.</summary>
public sealed class KubeApiServer : IDisposable
{
    private const string Token = "test-token";

    private readonly HttpClient _http;

    private KubeApiServer(Daemon server, int port, string certificateFile)
    {
        Server = server;
        var tls = new SslClientAuthenticationOptions
        {
            RemoteCertificateValidationCallback = (_, shown, _, _) =>
            {
                using X509Certificate2 own = X509CertificateLoader.LoadCertificateFromFile(certificateFile);
                return own.Equals(shown);
            },
        };
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = tls })
        {
            BaseAddress = new Uri($"https://127.0.0.1:{port}/api/v1/"),
            DefaultRequestHeaders = { Authorization = new("Bearer", Token) },
        };
    }

    public Daemon Server { get; }

    public static string RequireProgram() => RealTool.RequireFromConda("kube-apiserver", "kubernetes-server", "./dev test --long");

    /// <param name="files">Its three flags for TLS to etcd.</param>
    public static async Task<KubeApiServer> StartAsync(Shell shell, IEnumerable<string> endpoints, string files)
    {
        await shell.RunAsync($"openssl genrsa -out accounts.key 2048 && echo {Token},admin,1,system:masters >tokens.csv");
        int port = Ports.Next();
        string[] command =
        [
            RequireProgram(), $"--etcd-servers={string.Join(',', endpoints)}", files, "--etcd-compaction-interval=1m",
            $"--bind-address=127.0.0.1 --secure-port={port} --cert-dir=apiserver --token-auth-file=tokens.csv",
            "--advertise-address=127.0.0.1 --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24",
            "--service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key",
            "--service-account-issuer=https://kubernetes.invalid",
        ];
        return new KubeApiServer(shell.StartDaemon("apiserver", string.Join(' ', command)), port, shell.PathOf("apiserver/apiserver.crt"));
    }

    public static JsonObject ConfigMap(string name, string text) =>
        new() { ["metadata"] = new JsonObject { ["name"] = name }, ["data"] = new JsonObject { ["text"] = text } };

    public Task WaitUntilReadyAsync() => RepeatAsync(HttpMethod.Get, "namespaces/default");

    public Task<JsonNode> CreateNamespaceAsync(string name) =>
        SendAsync(HttpMethod.Post, "namespaces", new() { ["metadata"] = new JsonObject { ["name"] = name } });

    /// <summary>One request, without retries.</summary>
    /// <exception cref="HttpRequestException">It failed or timed out.</exception>
    public async Task<JsonNode> SendAsync(HttpMethod method, string path, JsonObject? body = null)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            string text = await response.Content.ReadAsStringAsync();
            return response.IsSuccessStatusCode
                ? JsonNode.Parse(text)!
                : throw new HttpRequestException($"{method} {path}: {text.Trim()}", null, response.StatusCode);
        }
        catch (TaskCanceledException timeout)
        {
            throw new HttpRequestException($"{method} {path}: no response", timeout);
        }
    }

    public Task RepeatAsync(HttpMethod method, string path, JsonObject? body = null) => Wait.UntilAsync(async () =>
    {
        Server.MustRun();
        try
        {
            await SendAsync(method, path, body);
            return null;
        }
        catch (HttpRequestException failure)
        {
            return failure.Message;
        }
    });

    /// <summary>One event on each line.</summary>
    public async Task<StreamReader> WatchAsync(string path) =>
        new(await _http.GetStreamAsync(new Uri($"{path}?watch=true&timeoutSeconds=3600", UriKind.Relative)));

    public void Dispose()
    {
        _http.Dispose();
        Server.Dispose();
    }
}
