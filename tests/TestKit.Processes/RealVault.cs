using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Etcd.Cryptography.Certificates;

namespace Etcd.TestKit.Processes;

/// <summary>Vault in its development mode: in memory, on loopback, with TLS.</summary>
public sealed class RealVault(Process process, string address, string authority, string unsealKey) : IDisposable
{
    public const string RootToken = "s3cret-root";

    public string Address => address;

    /// <summary>The file with its CA's certificate.</summary>
    public string Authority => authority;

    public string UnsealKey => unsealKey;

    public static async Task<RealVault> StartAsync(TempDirectory folder)
    {
        string host = $"127.0.0.1:{Ports.Next()}";
        var start = new ProcessStartInfo(RealTool.RequireFromConda("vault", "vault"),
        [
            "server", "-dev-tls", $"-dev-tls-cert-dir={folder.Path}", $"-dev-listen-address={host}", $"-dev-root-token-id={RootToken}",
            "-dev-no-store-token", "-log-level=error",
        ])
        { UseShellExecute = false, RedirectStandardOutput = true };
        start.Environment.Clear();
        (start.Environment["HOME"], start.Environment["VAULT_ADDR"]) = (folder.Path, $"https://{host}");
        (start.Environment["CHECKPOINT_DISABLE"], start.Environment["AWS_EC2_METADATA_DISABLED"]) = ("1", "true");
        Process process = Process.Start(start)!;
        string unsealKey = "";
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.StartsWith("Unseal Key", StringComparison.Ordinal))
                unsealKey = line.Split(' ')[^1];
            if (line.StartsWith("Root Token", StringComparison.Ordinal))
                return new RealVault(process, $"https://{host}", folder.Combine("vault-ca.pem"), unsealKey);
        }
        throw new InvalidOperationException("Vault has exited");
    }

    /// <summary>As root.</summary>
    public async Task<JsonNode?> PostAsync(string path, JsonObject? body = null)
    {
        using X509Certificate2 trusted = X509CertificateLoader.LoadCertificateFromFile(authority);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = ServerCertificateCheck.By(new CertificatePool([trusted]));
        using var http = new HttpClient(handler) { DefaultRequestHeaders = { { "X-Vault-Token", RootToken } } };
        using var content = new StringContent((body ?? []).ToJsonString());
        using HttpResponseMessage response = await http.PostAsync(new Uri($"{address}/v1/{path}"), content);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return text.Length > 0 ? JsonNode.Parse(text) : null;
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
