using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.TestKit;
using Etcd.Tls.Tests.Verification;

namespace Etcd.Tls.Tests;

/// <summary>The route that keys take on Windows. A disposed certificate stands for a deleted key file.</summary>
public sealed class TlsKeysTests : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly List<(X509KeyStorageFlags Place, X509Certificate2 Certificate)> _imports = [];
    private readonly TlsKeys _keys;
    private X509KeyStorageFlags[] _closedStores = [];

    public TlsKeysTests() => _keys = new TlsKeys(TlsKeyStorage.KeyStore, Import);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Handshake_RsaAndEcdsaWithAnIntermediate_IsMutual(bool serverHasRsa)
    {
        using var middle = new TestPki("middle", _pki);
        using var maker = new CertificateMaker();
        TestPair pair = middle.Issue();
        X509Certificate2 rsaRoot = maker.Root("root of RSA");
        string chain = (File.ReadAllText(pair.Cert) + middle.CaPem).ReplaceLineEndings("\r\n");
        SslStreamCertificateContext Read(string certificates, string key) =>
            KeyPair.Read(new("", "", certificates), new("", "", key), KeyProtection.None, _keys).Context;
        SslStreamCertificateContext ecdsa = Read(chain, File.ReadAllText(pair.Key).ReplaceLineEndings("\r\n"));
        SslStreamCertificateContext rsa = Read(maker.Make(new Traits(), rsaRoot).ExportCertificatePem(), maker.LeafKeyPem);
        RemoteCertificateValidationCallback check =
            ServerCertificateCheck.By(new CertificatePool([rsaRoot, X509Certificate2.CreateFromPem(_pki.CaPem)]));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var dialled = new TcpClient();
        await dialled.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient accepted = await listener.AcceptTcpClientAsync();
        await using SslStream server = new(accepted.GetStream()), client = new(dialled.GetStream());

        await Task.WhenAll(
            server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = serverHasRsa ? rsa : ecdsa,
                ClientCertificateRequired = true,
                RemoteCertificateValidationCallback = check,
            }),
            client.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                ClientCertificateContext = serverHasRsa ? ecdsa : rsa,
                RemoteCertificateValidationCallback = check,
            })).WaitAsync(Wait.Limit);

        Assert.True(server.IsMutuallyAuthenticated);
        Assert.Equal([X509KeyStorageFlags.UserKeySet, X509KeyStorageFlags.UserKeySet], _imports.Select(static import => import.Place));
    }

    [Fact]
    public void Prepare_SameCertificateAgain_SharesOneKeyUntilTheEnd()
    {
        TestPair pair = _pki.Issue();
        _keys.Prepare(pair.Load()).Dispose();

        X509Certificate2 second = _keys.Prepare(pair.Load());

        Assert.True(second.HasPrivateKey);
        _keys.Dispose();
        Assert.True(IsDisposed(Assert.Single(_imports).Certificate) && IsDisposed(second));
    }

    [Fact]
    public void Prepare_RenewedCertificate_ReleasesOnlyExpiredKeys()
    {
        _keys.Prepare(_pki.Issue().Load());
        X509Certificate2 inUse = _keys.Prepare(_pki.Issue(ends: TimeSpan.FromMinutes(-1)).Load());

        _keys.Prepare(_pki.Issue().Load());

        Assert.Equal([false, true, false], _imports.Select(static import => IsDisposed(import.Certificate)));
        Assert.True(inUse.HasPrivateKey);
    }

    [Fact]
    public void Prepare_UserWithoutProfile_UsesTheMachinesStore()
    {
        _closedStores = [X509KeyStorageFlags.UserKeySet];

        _keys.Prepare(_pki.Issue().Load());

        Assert.Equal(X509KeyStorageFlags.MachineKeySet, Assert.Single(_imports).Place);
    }

    [Fact]
    public void Prepare_NoStoreAcceptsTheKey_GivesCauseAndFix()
    {
        _closedStores = [X509KeyStorageFlags.UserKeySet, X509KeyStorageFlags.MachineKeySet];

        Assert.Matches(
            "Access denied.*user profile", Assert.Throws<CryptographicException>(() => _keys.Prepare(_pki.Issue().Load())).Message);
    }

    [Theory]
    [InlineData(TlsKeyStorage.Memory, false)]
    [InlineData(TlsKeyStorage.Keychain, true)]
    public void Prepare_WithoutKeyStore_KeepsTheCertificate(TlsKeyStorage storage, bool hasFile)
    {
        using X509Certificate2 pair = _pki.Issue().Load();

        using (var keys = new TlsKeys(storage, Import))
            Assert.Same(pair, keys.Prepare(pair));

        Assert.Equal(hasFile, IsDisposed(pair));
    }

    public void Dispose()
    {
        _keys.Dispose();
        _pki.Dispose();
    }

    private static bool IsDisposed(X509Certificate2 certificate) => certificate.Handle == 0;

    private X509Certificate2 Import(byte[] pkcs12, X509KeyStorageFlags place)
    {
        if (_closedStores.Contains(place))
            throw new CryptographicException("Access denied");
        _imports.Add((place, TlsKeys.Import(pkcs12, X509KeyStorageFlags.DefaultKeySet)));
        return _imports[^1].Certificate;
    }
}
