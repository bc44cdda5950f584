using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Keys;

namespace Etcd.Tls.Material;

/// <summary>A certificate with its key and the intermediates that go with it: what this side shows of itself.</summary>
/// <remarks>Immutable. Replaced as a whole when the files change; handshakes under way keep the one they began with, so nothing here is
/// disposed by hand.</remarks>
internal sealed class Identity
{
    private readonly byte[] _keyDer;
    private readonly Lazy<SslStreamCertificateContext> _context;

    public Identity(X509Certificate2 certificate, IReadOnlyList<X509Certificate2> intermediates, PrivateKey key)
    {
        Certificate = certificate;
        Intermediates = intermediates;
        _keyDer = key.Key.ExportPkcs8PrivateKey();
        _context = new(() =>
        {
            using PrivateKey own = PrivateKeyReader.ReadDer(_keyDer);
            return own.CreateTlsContext(certificate, [.. intermediates]);
        });
    }

    public X509Certificate2 Certificate { get; }

    public IReadOnlyList<X509Certificate2> Intermediates { get; }

    /// <summary>PKCS#8, in the clear.</summary>
    public ReadOnlySpan<byte> KeyDer => _keyDer;

    /// <summary>For the framework's TLS.</summary>
    public SslStreamCertificateContext Context => _context.Value;
}
