using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Etcd.Certificates.Verifying;

namespace Etcd.TestKit.Processes;

/// <summary>Vault in its development mode: in memory, on loopback, with TLS.</summary>
public sealed class RealVault(ServerProcess process, string address, string authority, string unsealKey) : IDisposable
{
    public const string RootToken = "s3cret-root";

    public string Address => address;

    /// <summary>The file with its CA's certificate.</summary>
    public string Authority => authority;

    public string UnsealKey => unsealKey;

    public static async Task<RealVault> StartAsync(TempDirectory folder)
    {
        // Vault also listens on the next port, for its cluster.
        int port = Ports.Next();
        while (Ports.Next() is var next && next != port + 1)
            port = next;
        string host = $"127.0.0.1:{port}";
        var start = new ProcessStartInfo(RealTool.RequireFromConda("vault", "vault"),
        [
            "server", "-dev-tls", $"-dev-tls-cert-dir={folder.Path}", $"-dev-listen-address={host}", $"-dev-root-token-id={RootToken}",
            "-dev-no-store-token", "-log-level=error",
        ])
        { UseShellExecute = false };
        start.Environment.Clear();
        (start.Environment["HOME"], start.Environment["VAULT_ADDR"]) = (folder.Path, $"https://{host}");
        (start.Environment["CHECKPOINT_DISABLE"], start.Environment["AWS_EC2_METADATA_DISABLED"]) = ("1", "true");
        var process = new ServerProcess(start);
        await process.WaitForTextAsync("\nRoot Token");
        return new RealVault(process, $"https://{host}", folder.Combine("vault-ca.pem"), process.Log.Split("Unseal Key: ")[1].Split()[0]);
    }

    public async Task<JsonNode?> PostAsync(string path, JsonObject? body = null, string token = RootToken)
    {
        using X509Certificate2 trusted = X509CertificateLoader.LoadCertificateFromFile(authority);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = ServerCertificateCheck.By(new CertificatePool([trusted]));
        using var http = new HttpClient(handler) { DefaultRequestHeaders = { { "X-Vault-Token", token } } };
        using var content = new StringContent((body ?? []).ToJsonString());
        using HttpResponseMessage response = await http.PostAsync(new Uri($"{address}/v1/{path}"), content);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return text.Length > 0 ? JsonNode.Parse(text) : null;
    }

    public void Dispose() => process.Dispose();
}
