using System.Net.Security;
using Etcd.Cryptography.Certificates;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;

namespace Etcd.Tls.Tests;

/// <summary>Files from openssl: a root, an intermediate, and a certificate that both sides show.</summary>
[SystemTest]
public sealed class Ed25519Tests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData("ed25519", TlsEngine.BestAvailable, "TLS1.3")]
    [InlineData("ed25519", TlsEngine.BestAvailable, "TLS1.2")]
    [InlineData("ed25519", TlsEngine.SslStream, "TLS1.3")]
    [InlineData("ec -pkeyopt ec_paramgen_curve:P-256", TlsEngine.BestAvailable, "TLS1.3")]
    public async Task MutualTls_ThroughAnIntermediate_WorksForEveryWayToDial(string leafKey, TlsEngine engine, string version)
    {
        Issue("root", "ed25519", "");
        Issue("middle", "ed25519", $"-CA {P("root.pem")} -CAkey {P("root.key")}");
        Issue("leaf", leafKey, $"-CA {P("middle.pem")} -CAkey {P("middle.key")} -addext subjectAltName=IP:127.0.0.1");
        File.AppendAllText(P("leaf.pem"), File.ReadAllText(P("middle.pem")));
        var settings = new TlsSettings { CertFile = P("leaf.pem"), KeyFile = P("leaf.key"), TrustedCaFile = P("root.pem") };
        settings.MaxVersion = version;
        await using TlsServer host = await TlsServer.StartAsync(settings, engine);
        using TlsPolicy policy = TlsPolicy.Load(settings, Logger.None, TimeProvider.System);
        SslClientAuthenticationOptions ofClients = policy.ClientOptions("127.0.0.1");
        ofClients.ClientCertificateContext = OwnCertificate.FromPem(File.ReadAllText(P("leaf.pem")), File.ReadAllText(P("leaf.key")));
        SslClientAuthenticationOptions[] ways = [policy.ClientOptions("127.0.0.1"), policy.ClientOptions(), ofClients];
        // The contexts must own what they show.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        foreach (SslClientAuthenticationOptions options in ways)
        {
            using var client = new HttpClient(new SocketsHttpHandler { SslOptions = options, UseProxy = false });
            Assert.Equal("HTTP/1.1 https CN=leaf 0",
                await client.GetStringAsync($"https://127.0.0.1:{host.Port}/", TestContext.Current.CancellationToken));
        }
    }

    [Fact]
    public void KeyOfAnotherCertificate_IsRejected()
    {
        Issue("one", "ed25519", "");
        Issue("other", "ed25519", "");
        var settings = new TlsSettings { CertFile = P("one.pem"), KeyFile = P("other.key") };
        Assert.Equal(
            "tls: private key does not match public key",
            Assert.Throws<TlsConfigException>(() => TlsPolicy.Load(settings, Logger.None, TimeProvider.System)).Message);
        Assert.Throws<System.Security.Cryptography.CryptographicException>(
            () => OwnCertificate.FromPem(File.ReadAllText(P("one.pem")), File.ReadAllText(P("other.key"))));
    }

    public void Dispose() => _folder.Dispose();

    private void Issue(string name, string key, string more) => RealTool.Run(
        RealTool.Require("openssl", "openssl"),
        $"req -x509 -nodes -days 2 -newkey {key} -subj /CN={name} -keyout {P(name + ".key")} -out {P(name + ".pem")} {more}"
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)).Succeeded();

    private string P(string name) => _folder.Combine(name);
}
