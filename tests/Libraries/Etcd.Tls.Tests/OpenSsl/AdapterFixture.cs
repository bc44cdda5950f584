using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Etcd.Certificates.Keys;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Etcd.Tls.Framework;
using Etcd.Tls.Listening;
using Etcd.Tls.Material;
using Etcd.Tls.OpenSsl;
using Etcd.Tls.Tests.Support;
using Etcd.Tls.Verification;

namespace Etcd.Tls.Tests.OpenSsl;

/// <summary>The adapter alone, with mutual TLS and no sockets. Not beside other tests: the count of handles is the process's.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class AdapterCollection;

internal sealed class AdapterFixture : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly TestPair _client;
    private readonly SslStreamCertificateContext _clientContext;

    public AdapterFixture()
    {
        Assert.SkipUnless(SystemCryptography.Current.UsesOpenSsl, "needs OpenSSL");
        TestPair server = _pki.Issue();
        _client = _pki.Issue("ann", [TestPki.ClientAuth]);
        _clientContext = SslStreamCertificateContext.Create(_client.Load(), null, offline: true);
        Settings = new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, TrustedCaFile = _pki.CaFile };
        var cert = new NamedFile(server.Cert, "--cert-file");
        var identity = new WatchedFiles<KeyPair>(
            "certificate", [server.Cert, server.Key], new IdentityReader(cert, new NamedFile(server.Key, "--key-file"), OwnUse.Serve, TimeProvider.System).Read, Logger.None);
        var authorities = new WatchedFiles<AuthorityBundle>("CA bundle", [_pki.CaFile], () => AuthorityBundle.Read(new NamedFile(_pki.CaFile, ""), Logger.None), Logger.None);
        var verifier = new CertificateVerifier(Settings, authorities, revoked: null, TimeProvider.System);
        Contexts = new ServerContexts(identity, authorities, verifier, CipherSuiteNames.Default, TlsVersions.Parse("", ""), "--cert-file", Logger.None, TimeProvider.System);
        Handshake = new OpenSslHandshake(Contexts, Settings);
    }

    public TlsSettings Settings { get; }

    public ServerContexts Contexts { get; }

    public OpenSslHandshake Handshake { get; }

    /// <summary>A good handshake; the caller disposes both ends.</summary>
    public async Task<(SslStream Client, SecuredConnection Server, DuplexPair Wire)> ConnectAsync(
        SslProtocols protocols, PipeOptions? input = null)
    {
        var wire = new DuplexPair();
        var client = new SslStream(new DuplexStream(wire.Client));
        SslClientAuthenticationOptions options = TlsServer.ClientOptions(_pki, null, protocols);
        options.TargetHost = "127.0.0.1";
        options.ClientCertificateContext = _clientContext;
        Task greeting = client.AuthenticateAsClientAsync(options, TestContext.Current.CancellationToken);
        HandshakeResult result = await Handshake.RunAsync(wire.Server, input ?? PipeOptions.Default, new FirstBytes(true, 0), speaksHttp2: true, TestContext.Current.CancellationToken);
        Assert.Null(result.Refusal);
        await greeting;
        return (client, result.Connection!, wire);
    }

    public void Dispose()
    {
        Contexts.Dispose();
        _pki.Dispose();
    }
}
