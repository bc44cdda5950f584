using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Etcd.TestKit;

/// <summary>Microsoft's emulator of Azure Blob Storage, on loopback, with TLS and one empty container.</summary>
/// <remarks>It verifies keys and shared access signatures. Of a token it checks only the issuer, the audience and the times.</remarks>
public sealed class Azurite : IAsyncDisposable
{
    public const string Account = "testaccount", Container = "archive", Key = "dGhlIGtleSBvZiBhIHRlc3QgYWNjb3VudA==";

    private readonly TempDirectory _folder = new();
    private readonly int _port = Ports.Next();
    private readonly ServerProcess _process;

    private Azurite(string node, string program)
    {
        WriteCertificate();
        string[] arguments =
        [
            program, "--disableTelemetry", "--silent", "--inMemoryPersistence", "--blobHost", "127.0.0.1", "--blobPort", $"{_port}",
            "--oauth", "basic", "--cert", CaFile, "--key", "key.pem",
        ];
        var start = new ProcessStartInfo(node, arguments) { UseShellExecute = false, WorkingDirectory = _folder.Path };
        start.Environment.Clear();
        (start.Environment["HOME"], start.Environment["AZURITE_ACCOUNTS"]) = (_folder.Path, $"{Account}:{Key}");
        _process = new ServerProcess(start);
    }

    public string Endpoint => $"https://127.0.0.1:{_port}/{Account}";

    public string CaFile => _folder.Combine("ca.pem");

    public static async Task<Azurite> StartAsync()
    {
        RealTool.RequirePrivateNetwork();
        string curl = RealTool.Require("curl", "curl");
        var server = new Azurite(RealTool.Require("node", "nodejs"), RealTool.RequireFromNpm("azurite-blob", "azurite"));
        string[] createContainer =
        [
            "--silent", "--fail", "--noproxy", "*", "--max-time", "50", "--cacert", server.CaFile, "--request", "PUT",
            $"{server.Endpoint}/{Container}?restype=container&{Sas("cw")}",
        ];
        try
        {
            await server._process.WaitUntilAsync(() => RealTool.Run(curl, createContainer).ExitCode == 0, "Azurite does not start");
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes a shared access signature for the account.</summary>
    public static string Sas(string permissions, string expiry = "2100-01-01T00:00:00Z")
    {
        const string Version = "2019-12-12";
        byte[] signed = Encoding.UTF8.GetBytes($"{Account}\n{permissions}\nb\nco\n\n{expiry}\n\n\n{Version}\n");
        string signature = Convert.ToBase64String(HMACSHA256.HashData(Convert.FromBase64String(Key), signed));
        return $"sv={Version}&ss=b&srt=co&sp={permissions}&se={Uri.EscapeDataString(expiry)}&sig={Uri.EscapeDataString(signature)}";
    }

    public async ValueTask DisposeAsync()
    {
        await Task.Run(_process.Dispose);
        _folder.Dispose();
    }

    private void WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=azurite", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(CaFile, certificate.ExportCertificatePem());
        File.WriteAllText(_folder.Combine("key.pem"), key.ExportPkcs8PrivateKeyPem());
    }
}
