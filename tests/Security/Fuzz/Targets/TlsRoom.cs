using Etcd.Certificates.Keys;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Etcd.Tls;
using Etcd.Tls.Material;
using Etcd.Tls.OpenSsl;
using Etcd.Tls.Verification;

namespace Fuzz.Targets;

/// <summary>The insides of a listener that demands client certificates.</summary>
internal sealed class TlsRoom : IDisposable
{
    public TlsRoom()
    {
        TestPair server = Pki.Issue();
        var settings = new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, TrustedCaFile = Pki.CaFile };
        var reader = new IdentityReader(new NamedFile(server.Cert, "--cert-file"), new NamedFile(server.Key, "--key-file"), OwnUse.Serve, TimeProvider.System);
        var identity = new WatchedFiles<KeyPair>("certificate", [server.Cert, server.Key], reader.Read, Logger.None);
        var authorities = new WatchedFiles<AuthorityBundle>(
            "CA bundle", [Pki.CaFile], () => AuthorityBundle.Read(new NamedFile(Pki.CaFile, ""), Logger.None), Logger.None);
        Verifier = new CertificateVerifier(settings, authorities, revoked: null, TimeProvider.System);
        Contexts = new ServerContexts(identity, authorities, Verifier, CipherSuiteNames.Default, TlsVersions.Parse("", ""), "--cert-file", Logger.None, TimeProvider.System);
    }

    public TestPki Pki { get; } = new();

    public CertificateVerifier Verifier { get; }

    public ServerContexts Contexts { get; }

    public void Dispose()
    {
        Contexts.Dispose();
        Pki.Dispose();
    }
}
