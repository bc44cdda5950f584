using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Cryptography;
using Etcd.TestKit;
using Etcd.Tls.Material;
using Etcd.Tls.OpenSsl;
using Etcd.Tls.Tests.Support;
using Etcd.Tls.Tests.Verification;

namespace Etcd.Tls.Tests.OpenSsl;

/// <summary>What becomes of the certificates in <c>--cert-file</c>: here a leaf and an intermediate, both signed with SHA-1.</summary>
/// <remarks>Runs alone, because one test is told of every certificate that the process frees.</remarks>
[CollectionDefinition(nameof(OwnChainTests), DisableParallelization = true)]
[Collection(nameof(OwnChainTests))]
public sealed class OwnChainTests : IDisposable
{
    private const int GetChainCertificates = 115; // SSL_CTRL_GET_CHAIN_CERTS
    private const int CertificateClass = 3; // CRYPTO_EX_INDEX_X509

    // OpenSSL may call it from any thread, so it lives as long as the process.
    private static readonly FreeCallback s_countMarked = static (_, mark, _, _, _, _) => Interlocked.Add(ref s_markedAndFreed, (int)mark);
    private static int s_markedAndFreed;

    private readonly TestPki _pki = new();
    private readonly string[] _chain;
    private readonly TlsSettings _settings;

    public OwnChainTests()
    {
        using var maker = new CertificateMaker();
        var weak = new Traits { Hash = HashAlgorithmName.SHA1 };
        X509Certificate2 middle = maker.Make(weak with { Subject = "middle", IsAuthority = true, Key = CertificateMaker.MiddleKey }, maker.Root("root"));
        _chain = [maker.Make(weak, middle, CertificateMaker.MiddleKey).ExportCertificatePem(), middle.ExportCertificatePem()];
        _settings = new TlsSettings { CertFile = _pki.Write("chain.pem", string.Join('\n', _chain)), KeyFile = _pki.Write("key.pem", maker.LeafKeyPem) };
    }

    private delegate void FreeCallback(nint certificate, nint mark, nint marks, int index, nint number, nint pointer);

    public void Dispose() => _pki.Dispose();

    [Fact, SystemTest]
    public async Task WeakCertificates_AreSentAsTheyStandInTheFile()
    {
        await using TlsServer host = await TlsServer.StartAsync(_settings);
        string shown = RealTool.Run(RealTool.Require("openssl", "openssl"), ["s_client", "-showcerts", "-connect", $"127.0.0.1:{host.Port}"]).Output;
        Assert.All(_chain, certificate => Assert.Contains(certificate, shown, StringComparison.Ordinal));
    }

    /// <summary>Each reload makes a new context.</summary>
    [Fact]
    public void Intermediate_IsFreedWithItsContext()
    {
        Assert.SkipUnless(SystemCryptography.Current.UsesOpenSsl, "needs OpenSSL");
        KeyPair identity = new IdentityReader(
            new NamedFile(_settings.CertFile, "--cert-file"), new NamedFile(_settings.KeyFile, "--key-file"), OwnUse.Serve, TimeProvider.System).Read();
        int index = CRYPTO_get_ex_new_index(CertificateClass, 0, 0, 0, 0, Marshal.GetFunctionPointerForDelegate(s_countMarked));
        try
        {
            using var context = new ServerContext(identity, authorities: null, verifier: null, CipherSuiteNames.Default, TlsVersions.Parse("", ""), "--cert-file", default);
            Assert.Equal(1, SSL_CTX_ctrl(context.Handle, GetChainCertificates, 0, out nint intermediates));
            Assert.Equal(1, X509_set_ex_data(OPENSSL_sk_value(intermediates, 0), index, 1));
        }
        finally
        {
            _ = CRYPTO_free_ex_index(CertificateClass, index);
        }
        Assert.Equal(1, Volatile.Read(ref s_markedAndFreed));
    }

    [DllImport("libssl.so.3")]
    private static extern nint SSL_CTX_ctrl(SafeHandle context, int command, nint number, out nint pointer);

    [DllImport("libcrypto.so.3")]
    private static extern nint OPENSSL_sk_value(nint stack, int index);

    [DllImport("libcrypto.so.3")]
    private static extern int X509_set_ex_data(nint certificate, int index, nint mark);

    [DllImport("libcrypto.so.3")]
    private static extern int CRYPTO_get_ex_new_index(int kind, nint number, nint pointer, nint onNew, nint onCopy, nint onFree);

    [DllImport("libcrypto.so.3")]
    private static extern int CRYPTO_free_ex_index(int kind, int index);
}
