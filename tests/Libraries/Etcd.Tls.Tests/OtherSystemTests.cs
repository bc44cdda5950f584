using System.ComponentModel;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;
using Etcd.Networking;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;
using Etcd.Tls.Tests.Verification;

namespace Etcd.Tls.Tests;

/// <summary>The decisions for Windows and macOS, with this machine's TLS library in the place of theirs.</summary>
public sealed class OtherSystemTests : IDisposable
{
    private const string Suite = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";

    private static readonly Dictionary<string, SystemCryptography> s_systems = new()
    {
        ["Windows 10"] = SystemCryptography.Windows(19045),
        ["Windows 11"] = SystemCryptography.Windows(22000),
        ["macOS"] = SystemCryptography.MacOS,
    };

    private readonly TestPki _pki = new();

    [Theory]
    [InlineData("Windows 11", "", Suite, "--cipher-suites")]
    [InlineData("Windows 10", "TLS1.3", null, "--tls-min-version")]
    [InlineData("macOS", "TLS1.3", null, "--tls-min-version")]
    [InlineData("macOS", "", "TLS_AES_128_GCM_SHA256", "--cipher-suites")]
    public void Load_UnsupportedSetting_IsRejectedByName(string system, string minimum, string? suite, string flag)
    {
        TlsSettings settings = On(system) with { MinVersion = minimum, CipherSuites = suite is null ? [] : [suite] };

        TlsConfigException rejected = Assert.Throws<TlsConfigException>(() => TlsPolicy.Load(settings, Logger.None, TimeProvider.System));

        Assert.Matches($"^{flag} .* on {settings.Platform.Name}", rejected.Message);
        Assert.StartsWith($"remove {flag}", rejected.Fix, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Windows 11", "TLS1.3", null, SslProtocols.Tls13)]
    [InlineData("Windows 10", "", null, SslProtocols.Tls12)]
    [InlineData("macOS", "", Suite, SslProtocols.Tls12)]
    public async Task Handshake_SupportedSetting_UsesTheBestVersion(string system, string minimum, string? suite, SslProtocols expected)
    {
        Assert.SkipUnless(SystemCryptography.Current.UsesOpenSsl, "only OpenSSL can stand in for every system");
        await using TlsServer host =
            await TlsServer.StartAsync(On(system) with { MinVersion = minimum, CipherSuites = suite is null ? [] : [suite] });
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, host.Port);

        await using SslStream tls =
            await host.Policy.DialAsync(tcp.GetStream(), "localhost", [SslApplicationProtocol.Http2], CancellationToken.None);

        Assert.Equal((expected, SslApplicationProtocol.Http2), (tls.SslProtocol, tls.NegotiatedApplicationProtocol));
    }

    [Fact]
    public async Task Handshake_CertificateNamesItsIssuersUrl_FetchesNothing()
    {
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        using var maker = new CertificateMaker();
        X509Certificate2 root = maker.Root("root with a URL");
        var url = new X509AuthorityInformationAccessExtension(ocspUris: null, [$"http://{issuer.LocalEndpoint}/ca.crt"]);
        string leaf = maker.Make(new Traits { MoreExtensions = [url] }, root).ExportCertificatePem();
        var pair = new TestPair(_pki.Write("leaf.pem", leaf), _pki.Write("leaf-key.pem", maker.LeafKeyPem), "");
        await using TlsServer host =
            await TlsServer.StartAsync(On("Windows 11") with { TrustedCaFile = _pki.Write("root.pem", root.ExportCertificatePem()) });
        using HttpClient client = host.NewClient(_pki, pair);

        Assert.Contains("CN=leaf", await client.GetStringAsync("/"), StringComparison.Ordinal);
        Assert.False(issuer.Pending());
    }

    [Theory]
    [InlineData("Windows 11")]
    [InlineData("macOS")]
    public void Ed25519_Advice_NamesTheSystemAndNotOpenSsl(string name)
    {
        SystemCryptography system = s_systems[name];

        Assert.Matches($"{system.Name}.*ECDSA", system.Ed25519KeyProblem);
        Assert.DoesNotContain("OpenSSL", system.Ed25519KeyProblem + system.Ed25519Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Alert_AsAStatusCode_GetsGosText()
    {
        var ofWindows = new IOException("decryption failed", new Win32Exception(unchecked((int)0x80090325)));
        var ofMacOS = new AuthenticationException("authentication failed", new IOException("bad protocol version", hresult: -9836));

        Assert.Equal("remote error: tls: unknown certificate authority", TlsAlerts.In(ofWindows));
        Assert.Equal("remote error: tls: protocol version not supported", TlsAlerts.In(ofMacOS));
        Assert.Null(TlsAlerts.In(new IOException("read failed", new SocketException((int)SocketError.ConnectionReset))));
    }

    public void Dispose() => _pki.Dispose();

    private TlsSettings On(string system)
    {
        TestPair pair = _pki.Issue();
        return new TlsSettings { Platform = s_systems[system], CertFile = pair.Cert, KeyFile = pair.Key, TrustedCaFile = _pki.CaFile };
    }
}
