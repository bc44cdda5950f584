using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Server.Boot;
using Etcd.TestKit;
using Etcd.Tls;

namespace Etcd.Hosting.Tests;

/// <summary>TLS flags with which Go's etcd 3.4 and 3.5 start.</summary>
public sealed class TransportPoliciesTests : IDisposable
{
    private const string Aes256 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";

    private readonly TestPki _pki = new();

    [Fact]
    public void ClientFiles_WithoutASecureListener_AreNotOpened()
    {
        ServerOptions options = NewOptions("http://127.0.0.1:2379");
        options.ClientTls.Settings.CertFile = options.ClientTls.Settings.TrustedCaFile = options.ClientTls.Settings.CrlFile =
            "/no/such/file";
        using TransportPolicies policies = Load(options);
        Assert.False(policies.Client.Settings.HasCertificate);
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "--cipher-suites")]
    public void SuitesWithoutTheOneOfHttp2_AreRejectedOnlyForSecureClientListeners()
    {
        ServerOptions plain = NewOptions("http://127.0.0.1:2379"), secure = NewOptions("https://127.0.0.1:2379");
        plain.CipherSuites = secure.CipherSuites = [Aes256];
        plain.PeerTls.AutoTls = secure.ClientTls.AutoTls = true;
        Load(plain).Dispose();
        Assert.StartsWith("http2: ", Assert.Throws<BootException>(() => Load(secure)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void GeneratedPair_DemandsCertificatesOnlyWhereACallerCanPass()
    {
        ServerOptions options = NewOptions("https://127.0.0.1:2379");
        foreach (TransportSecurity side in new[] { options.ClientTls, options.PeerTls })
            (side.AutoTls, side.Settings.ClientCertAuth, side.Settings.TrustedCaFile) = (true, true, _pki.CaFile);
        using TransportPolicies policies = Load(options);
        Assert.True(policies.Client.Settings.DemandsClientCertificate);
        Assert.False(policies.Peer.Settings.DemandsClientCertificate);
        Assert.NotNull(policies.Peer.Settings.Generated);
    }

    // Such a member starts, and no other lets it in.
    [Fact]
    public void Verify_APeerCertificateOfAnotherCa_FailsIfPeersShareTheirFiles()
    {
        using var other = new TestPki("other CA");
        ServerOptions options = NewOptions("http://127.0.0.1:2379");
        TestPair pair = other.Issue("peer");
        (options.PeerTls.Settings.CertFile, options.PeerTls.Settings.KeyFile, options.PeerTls.Settings.TrustedCaFile) =
            (pair.Cert, pair.Key, other.CaFile);
        TransportPolicies.Verify(options, peersShareFiles: true);
        options.PeerTls.Settings.TrustedCaFile = _pki.CaFile;
        TransportPolicies.Verify(options, peersShareFiles: false);
        Assert.Contains(
            "would reject its peer certificate",
            Assert.Throws<BootException>(() => TransportPolicies.Verify(options, peersShareFiles: true)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "x509: malformed crl")]
    [InlineData(false, "garbage")]
    public void Verify_AFileWithWhichAMemberRejectsEveryCaller_Fails(bool isRevocationList, string expected)
    {
        ServerOptions options = NewOptions("https://127.0.0.1:2379");
        TestPair pair = _pki.Issue("server");
        (options.ClientTls.Settings.CertFile, options.ClientTls.Settings.KeyFile, options.ClientTls.Settings.TrustedCaFile) =
            (pair.Cert, pair.Key, _pki.CaFile);
        TransportPolicies.Verify(options, peersShareFiles: false);
        string garbage = Path.Combine(_pki.Folder, "garbage");
        File.WriteAllText(garbage, "nonsense");
        (options.ClientTls.Settings.CrlFile, options.ClientTls.Settings.TrustedCaFile) =
            isRevocationList ? (garbage, _pki.CaFile) : ("", garbage);
        Load(options).Dispose();
        TlsConfigException found = Assert.Throws<TlsConfigException>(() => TransportPolicies.Verify(options, peersShareFiles: false));
        Assert.Contains(expected, found.Message + found.Fix, StringComparison.Ordinal);
    }

    public void Dispose() => _pki.Dispose();

    private static TransportPolicies Load(ServerOptions options) => TransportPolicies.Load(options, Logger.None, TimeProvider.System);

    private ServerOptions NewOptions(string clientUrl) =>
        new() { Member = { DataDirectory = Path.Combine(_pki.Folder, "data") }, ListenClientUrls = [new Uri(clientUrl)] };
}
