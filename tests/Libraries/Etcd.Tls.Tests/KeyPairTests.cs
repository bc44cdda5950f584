using System.Net.Security;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;

namespace Etcd.Tls.Tests;

/// <summary>Files from openssl that work with Go: a root, an intermediate, and a certificate that both sides show.</summary>
[SystemTest]
public sealed class KeyPairTests : IDisposable
{
    private const string P256 = "ec -pkeyopt ec_paramgen_curve:P-256";

    private readonly TempDirectory _folder = new();

    public KeyPairTests()
    {
        Issue("root", "ed25519");
        Issue("middle", "ed25519", "root");
    }

    private TlsSettings Settings => new() { CertFile = P("leaf.pem"), KeyFile = P("leaf.key"), TrustedCaFile = P("root.pem") };

    [Theory]
    [InlineData("ed25519", "", TlsEngine.BestAvailable, "TLS1.3")]
    [InlineData("ed25519", "", TlsEngine.BestAvailable, "TLS1.2")]
    [InlineData("ed25519", "", TlsEngine.SslStream, "TLS1.3")]
    [InlineData(P256, "", TlsEngine.BestAvailable, "TLS1.3")]
    [InlineData(P256, "-addext keyUsage=keyAgreement", TlsEngine.BestAvailable, "TLS1.3")]
    [InlineData(P256, "-addext keyUsage=keyAgreement", TlsEngine.SslStream, "TLS1.3")]
    [InlineData("rsa:2048 -pkeyopt rsa_keygen_primes:3", "", TlsEngine.BestAvailable, "TLS1.3")]
    [InlineData("rsa:2048", "-addext keyUsage=keyEncipherment", TlsEngine.BestAvailable, "TLS1.3")]
    public async Task AnyKeyAndUsage_WorksForEveryWayToDial(string key, string more, TlsEngine engine, string version)
    {
        IssueLeaf(key, more);
        Append("leaf.pem", "middle.pem");

        await AssertMutualAsync(Settings with { MaxVersion = version }, engine);
    }

    /// <summary>The certificate names the serial number of its issuer's earlier certificate, so .NET would leave the later one out.
    /// </summary>
    [Theory]
    [InlineData(TlsEngine.BestAvailable)]
    [InlineData(TlsEngine.SslStream)]
    public async Task RenewedIntermediate_IsSent(TlsEngine engine)
    {
        IssueLeaf(P256, "-addext authorityKeyIdentifier=keyid,issuer:always");
        OpenSsl("req -x509 -days 2 -key middle.key -subj /CN=middle -CA root.pem -CAkey root.key -out renewed.pem");
        Append("leaf.pem", "renewed.pem");

        await AssertMutualAsync(Settings, engine);
    }

    [Fact]
    public async Task UnneededCertificateWithMd5_IsSentAndIgnored()
    {
        IssueLeaf(P256);
        Issue("old", "rsa:2048");
        Issue("cross", P256, "old", "-md5");
        Append("leaf.pem", "middle.pem");
        Append("leaf.pem", "cross.pem");

        await AssertMutualAsync(Settings, TlsEngine.BestAvailable);
    }

    [Theory]
    [InlineData(P256, "-subj /CN=leaf/2.25.329800735698586629295641978511506172918=x")]
    [InlineData("rsa:2048 -pkeyopt rsa_keygen_pubexp:4294967297", "")]
    public void CertificateThatGoCannotUse_IsRejected(string key, string more)
    {
        File.WriteAllText(P("oids.cnf"), "oid_section=o\n[o]\nunit=2.25.329800735698586629295641978511506172918\n");
        Issue("leaf", key, "root", $"-config oids.cnf {more}");

        using TlsPolicy policy = TlsPolicy.Load(Settings, Logger.None, TimeProvider.System);

        Assert.Matches("invalid attribute type|exponent too large", policy.CheckOwnCertificate()?.Message);
    }

    [Fact]
    public void FileThatIsReplacedWithTheSameSizeAndDate_IsReadAgain()
    {
        IssueLeaf(P256);
        using TlsPolicy policy = TlsPolicy.Load(Settings, Logger.None, TimeProvider.System);
        object before = policy.FilesVersion;

        File.Copy(P("root.pem"), P("next.pem"));
        File.SetLastWriteTimeUtc(P("next.pem"), File.GetLastWriteTimeUtc(P("root.pem")));
        File.Move(P("next.pem"), P("root.pem"), overwrite: true);

        Assert.NotEqual(before, policy.FilesVersion);
    }

    /// <summary>.NET keeps OpenSSL's contexts by certificate. One that it kept must not hide a change of the chain.</summary>
    [Fact]
    public async Task IntermediateThatIsAddedLater_IsSentWithKeptOptions()
    {
        IssueLeaf(P256);
        File.Copy(P("leaf.pem"), P("whole.pem"));
        Append("whole.pem", "middle.pem");
        await using TlsServer host = await TlsServer.StartAsync(Settings with { CertFile = P("whole.pem") });
        using TlsPolicy policy = TlsPolicy.Load(Settings, Logger.None, TimeProvider.System);
        SslClientAuthenticationOptions kept = policy.ClientOptions();
        await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(host, kept));

        Append("leaf.pem", "middle.pem");
        policy.Refresh(kept);

        Assert.Contains("CN=leaf", await AskAsync(host, kept), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ChainOfMoreThan100KiB_IsReadByBothSides()
    {
        string names = string.Join(',', Enumerable.Range(0, 4200).Select(static i => $"DNS:member-{i}.etcd.example.org"));
        await File.WriteAllTextAsync(P("names"), $"subjectAltName=IP:127.0.0.1,{names}\n", TestContext.Current.CancellationToken);
        OpenSsl($"req -new -nodes -newkey {P256} -subj /CN=leaf -keyout leaf.key -out leaf.csr");
        OpenSsl("x509 -req -in leaf.csr -CA root.pem -CAkey root.key -extfile names -out leaf.pem");

        await AssertMutualAsync(Settings, TlsEngine.BestAvailable);
    }

    [Theory]
    [InlineData("-conv_form compressed")]
    [InlineData("-no_public")]
    public async Task EcKey_WithoutAPlainPoint_AndUnderAnotherLabel_IsRead(string form)
    {
        IssueLeaf(P256);
        Append("leaf.pem", "middle.pem");
        string key = OpenSsl($"ec -in leaf.key {form}").Replace("EC PRIVATE", "RSA PRIVATE", StringComparison.Ordinal);
        await File.WriteAllTextAsync(P("leaf.key"), key, TestContext.Current.CancellationToken);

        await AssertMutualAsync(Settings, TlsEngine.BestAvailable);
    }

    [Fact]
    public void KeyOfAnotherCertificate_IsRejectedWithBothFiles()
    {
        UnusableFileException rejected = Assert.Throws<UnusableFileException>(() => ReadPair("root.pem", "middle.key"));

        Assert.Equal("tls: private key does not match public key", rejected.Error);
        Assert.StartsWith("--key=middle.key is not the key of root.pem (subject CN=root)", rejected.Cause, StringComparison.Ordinal);
    }

    /// <summary>Clients have always taken these. A server must not trust a CA that Go would skip.</summary>
    [Fact]
    public void IndentedFile_IsReadOnlyByClients()
    {
        string indented = "  " + File.ReadAllText(P("root.pem")).Replace("\n", "\n  ", StringComparison.Ordinal);

        Assert.Single(CertificateFiles.ReadTrusted(PemFile.OfClient("--cacert", "ca.pem", indented)));
        Assert.Throws<UnusableFileException>(() => CertificateFiles.ReadTrusted(new PemFile("--trusted-ca-file", "ca.pem", indented)));
    }

    [Theory]
    [InlineData("Windows", "--cert-file")]
    [InlineData("Linux", null)]
    public void ChainProblem_IsReportedWhereTheSystemBuildsItsOwnChain(string system, string? flag)
    {
        IssueLeaf(P256);
        Append("leaf.pem", "middle.pem");
        TlsSettings settings = Settings with
        {
            Platform = system == "Linux" ? Cryptography.SystemCryptography.Linux : Cryptography.SystemCryptography.Windows(build: 22000),
        };

        using TlsPolicy policy = TlsPolicy.Load(settings, Logger.None, TimeProvider.System);

        Assert.Equal(flag, policy.ChainProblem?.Message.Split(' ').Single(static word => word.StartsWith('-')));
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<string> AskAsync(TlsServer host, SslClientAuthenticationOptions options)
    {
        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = options, UseProxy = false });
        return await client.GetStringAsync($"https://127.0.0.1:{host.Port}/", TestContext.Current.CancellationToken);
    }

    /// <summary>Each way has a server of its own, so that none profits from what an earlier one has sent.</summary>
    private async Task AssertMutualAsync(TlsSettings settings, TlsEngine engine)
    {
        using TlsPolicy policy = TlsPolicy.Load(settings, Logger.None, TimeProvider.System);
        SslClientAuthenticationOptions ofClients = policy.ClientOptions("127.0.0.1");
        ofClients.ClientCertificateContext = ReadPair("leaf.pem", "leaf.key").Context;
        SslClientAuthenticationOptions[] ways = [policy.ClientOptions("127.0.0.1"), policy.ClientOptions(), ofClients];
        // The contexts must own what they show.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        foreach (SslClientAuthenticationOptions options in ways)
        {
            await using TlsServer host = await TlsServer.StartAsync(settings, engine);
            Assert.Equal("HTTP/1.1 https CN=leaf 0", await AskAsync(host, options));
        }
    }

    private KeyPair ReadPair(string certificate, string key) => KeyPair.Read(
        new("--cert", certificate, File.ReadAllText(P(certificate))), new("--key", key, File.ReadAllText(P(key))), KeyProtection.None);

    private void IssueLeaf(string key, string more = "") => Issue("leaf", key, "middle", $"-addext subjectAltName=IP:127.0.0.1 {more}");

    private void Issue(string name, string key, string? issuer = null, string more = "") => OpenSsl(
        $"req -x509 -nodes -days 2 -newkey {key} -subj /CN={name} -keyout {name}.key -out {name}.pem {more} "
        + (issuer is null ? "" : $"-CA {issuer}.pem -CAkey {issuer}.key"));

    private string OpenSsl(string arguments) => RealTool.Run(
        RealTool.Require("openssl", "openssl"), arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries), directory: _folder.Path)
        .Succeeded().Output;

    private void Append(string to, string from) => File.AppendAllText(P(to), File.ReadAllText(P(from)));

    private string P(string name) => _folder.Combine(name);
}
