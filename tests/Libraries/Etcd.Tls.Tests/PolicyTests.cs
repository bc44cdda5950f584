using System.Security.Cryptography;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;
using Etcd.TestKit;

namespace Etcd.Tls.Tests;

/// <summary>Every wrong pairing of files and flags: etcd's text (taken from a real 3.5.30 where it refuses), and what to do.</summary>
public sealed class PolicyTests : IDisposable
{
    private readonly TestPki _pki = new();

    [Fact]
    public void Load_HalfAPair_IsRefused()
    {
        TestPair pair = _pki.Issue();
        Refused(new TlsSettings { CertFile = pair.Cert }, $"KeyFile and CertFile must both be present[key: , cert: {pair.Cert}]", "--key-file");
        Refused(new TlsSettings { KeyFile = pair.Key, Side = TlsSide.Peer }, $"KeyFile and CertFile must both be present[key: {pair.Key}, cert: ]", "--peer-cert-file");
        Refused(
            Served(pair) with { ClientCertFile = pair.Cert }, $"ClientKeyFile and ClientCertFile must both be present or both absent: key: , cert: {pair.Cert}]", "--client-key-file");
    }

    [Fact]
    public void Load_FilesOfAnotherKind_AreRefused()
    {
        TestPair pair = _pki.Issue(), other = _pki.Issue();
        string garbage = _pki.Write("garbage", "hello");
        Refused(Served(pair) with { KeyFile = "/nowhere/key.pem" }, "open /nowhere/key.pem: no such file or directory", "--key-file=/nowhere/key.pem");
        Refused(Served(pair) with { KeyFile = other.Key }, "tls: private key does not match public key", $"--key-file={other.Key}");
        Refused(Served(pair) with { CertFile = garbage }, "tls: failed to find any PEM data in certificate input", "-----BEGIN CERTIFICATE-----");
        Refused(Served(pair) with { KeyFile = garbage }, "tls: failed to find any PEM data in key input", "PRIVATE KEY");
        Refused(
            Served(pair) with { CertFile = pair.Key },
            "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched", "swap it with the file of --key-file");
        Refused(Served(pair) with { KeyFile = pair.Cert }, "tls: found a certificate rather than a key in the PEM for the private key", "swap it with the file of --cert-file");
        Warned(Served(pair) with { TrustedCaFile = _pki.Write("empty", "") }, "tls: failed to find any PEM data in certificate input",
            "--trusted-ca-file=");
        Refused(Served(pair) with { TrustedCaFile = "/nowhere/ca" }, "open /nowhere/ca: no such file or directory", "--trusted-ca-file=/nowhere/ca");
        Warned(Served(pair) with { CrlFile = garbage }, "x509: malformed crl", "--client-crl-file=");
        Refused(
            Served(pair) with { CertFile = _pki.Write("broken.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n") }, "x509: malformed certificate", "--cert-file=");
    }

    [Fact]
    public void Load_EncryptedKey_IsRefusedWithTheCommandThatDecryptsIt()
    {
        TestPair pair = _pki.Issue();
        using ECDsa key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(pair.Key));
        string encrypted = _pki.Write(
            "encrypted.pem", key.ExportEncryptedPkcs8PrivateKeyPem("x", new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1000)));
        Refused(Served(pair) with { KeyFile = encrypted }, "tls: failed to parse private key", "--key-password-file");
    }

    [Fact]
    public void Load_CertificateThatCallersMayReject_WarnsAndStarts()
    {
        Warned(Served(_pki.Issue(ends: TimeSpan.FromMinutes(-1))), "x509: certificate has expired or is not yet valid: current time ",
            "field notAfter");
        Warned(Served(_pki.Issue(starts: TimeSpan.FromHours(1))), "x509: certificate has expired or is not yet valid: current time ",
            "field notBefore");
        Warned(
            Served(_pki.Issue(usages: [TestPki.ClientAuth])), "x509: certificate specifies an incompatible key usage", "lacks serverAuth");
        Warned(Served(_pki.Issue(hosts: [])), "x509: certificate relies on legacy Common Name field, use SANs instead",
            "field subjectAltName");
        TestPair serverOnly = _pki.Issue(usages: [TestPki.ServerAuth]);
        Warned(Served(serverOnly) with { Side = TlsSide.Peer, TrustedCaFile = _pki.CaFile },
            "x509: certificate specifies an incompatible key usage", "lacks clientAuth");
    }

    /// <summary>A certificate without the extension may be used for anything.</summary>
    [Fact]
    public void Load_NoUsages_MeansAny() => Load(Served(_pki.Issue(usages: [])) with { Side = TlsSide.Peer, TrustedCaFile = _pki.CaFile }).Dispose();

    [Fact]
    public void Load_VersionsAndSuites_FollowEtcdsRules()
    {
        Assert.SkipUnless(SystemCryptography.Current.UsesOpenSsl, "needs OpenSSL");
        TlsSettings good = Served(_pki.Issue());
        Refused(good with { MinVersion = "TLS1.1" }, "unexpected TLS version \"TLS1.1\" (must be one of: TLS1.2, TLS1.3)", "--tls-min-version");
        Refused(good with { MinVersion = "TLS1.3", MaxVersion = "TLS1.2" }, "min version (TLS1.3) is greater than max version (TLS1.2)", "--tls-max-version");
        Refused(
            good with { MinVersion = "TLS1.3", CipherSuites = ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"] },
            "cipher suites cannot be configured when only TLS1.3 is enabled", "--cipher-suites");
        Refused(good with { CipherSuites = ["FOO"] }, "unexpected TLS cipher suite \"FOO\"", "a list that works everywhere");
        using TlsPolicy old = Load(good with { CipherSuites = ["TLS_RSA_WITH_AES_128_CBC_SHA"] });
        Assert.StartsWith(
            "http2: TLSConfig.CipherSuites is missing an HTTP/2-required AES_128_GCM_SHA256 cipher",
            Assert.Throws<TlsConfigException>(old.CheckHttp2Suites).Message, StringComparison.Ordinal);
        Warned(good with { CipherSuites = ["TLS_RSA_WITH_RC4_128_SHA"] }, "TLS_RSA_WITH_RC4_128_SHA", "remove them");
        Load(good with { CipherSuites = ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "TLS_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"] }).Dispose();
    }

    [Fact]
    public void Load_NamesAndHostnamesAtOnce_AreRefused() => Refused(
        Served(_pki.Issue()) with { Side = TlsSide.Peer, AllowedCommonNames = ["a", "b"], AllowedHostnames = ["c"] },
        "AllowedCN and AllowedHostname are mutually exclusive (cn=[\"a\" \"b\"], hostname=[\"c\"])", "--peer-cert-allowed-cn");

    [Fact]
    public void Load_AllowedNames_NeedCallersToShowACertificate()
    {
        TlsSettings client = Served(_pki.Issue()) with { AllowedHostnames = ["a.example"] };
        Refused(
            client, "--client-cert-allowed-hostname would admit every caller, because callers are not asked for a certificate",
            "--trusted-ca-file");
        Refused(
            Served(_pki.Issue()) with { Side = TlsSide.Peer, AllowedCommonNames = ["a"] },
            "--peer-cert-allowed-cn would admit every caller, because callers are not asked for a certificate", "--peer-trusted-ca-file");
        TlsPolicy.Load(client with { TrustedCaFile = _pki.CaFile }, Logger.None, TimeProvider.System).Dispose();
    }

    [Fact]
    public void Secure_WithoutCertificate_Throws()
    {
        using TlsPolicy policy = Load(new TlsSettings());
        Assert.Throws<InvalidOperationException>(() => policy.Secure(null!, ListenerKind.Client));
    }

    public void Dispose() => _pki.Dispose();

    private static TlsSettings Served(TestPair pair) => new() { CertFile = pair.Cert, KeyFile = pair.Key };

    private static TlsPolicy Load(TlsSettings settings) => TlsPolicy.Load(settings, Logger.None, TimeProvider.System);

    private static void Warned(TlsSettings settings, string text, string fix)
    {
        var sink = new LogLines();
        Logger log = sink.Log;
        TlsPolicy.Load(settings, log, TimeProvider.System).Dispose();
        string line = Assert.Single(sink.All);
        Assert.Contains(text, line, StringComparison.Ordinal);
        Assert.Contains(fix, line, StringComparison.Ordinal);
    }

    private static void Refused(TlsSettings settings, string text, string fix)
    {
        TlsConfigException refusal = Assert.Throws<TlsConfigException>(() => Load(settings));
        Assert.StartsWith(text, refusal.Message, StringComparison.Ordinal);
        Assert.Contains(fix, refusal.Fix, StringComparison.Ordinal);
    }
}
