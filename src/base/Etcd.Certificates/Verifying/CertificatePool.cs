using System.Numerics;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;

namespace Etcd.Certificates.Verifying;

/// <summary>Certificates that are trusted as they are, be they authorities or not. Immutable.</summary>
public sealed class CertificatePool
{
    private readonly Dictionary<string, List<CertificateFields>> _bySubject = new(StringComparer.Ordinal);

    /// <param name="certificates">DER; what Go could not read is left out, and nothing that it signed is accepted.</param>
    public CertificatePool(IEnumerable<ReadOnlyMemory<byte>> certificates)
    {
        foreach (ReadOnlyMemory<byte> der in certificates)
        {
            try
            {
                var certificate = CertificateFields.Read(der);
                SizeProblem ??= certificate.Key.SizeProblem;
                Add(certificate);
            }
            catch (RefusedCertificateException unreadable)
            {
                Damage ??= unreadable.Message;
            }
        }
    }

    public CertificatePool(IEnumerable<X509Certificate2> certificates)
        : this(certificates.Select(static certificate => certificate.RawDataMemory))
    {
    }

    /// <summary>Why the first certificate that was left out cannot be read; null if none was.</summary>
    public string? Damage { get; }

    /// <summary>Why Go's TLS would not take one of the certificates from the other side, although it can be read.</summary>
    internal string? SizeProblem { get; }

    public IEnumerable<BigInteger> Serials => _bySubject.Values.SelectMany(static namesakes => namesakes).Select(static one => one.Serial);

    public bool IsEmpty => _bySubject.Count == 0;

    /// <summary>When the last of those expires that are named as the issuer of one of the certificates; null if none is.</summary>
    public DateTime? EndOfIssuers(IEnumerable<X509Certificate2> shown) => shown
        .SelectMany(certificate => _bySubject.GetValueOrDefault(KeyOf(certificate.IssuerName.RawData)) ?? [])
        .Max(static issuer => (DateTime?)issuer.NotAfter);

    /// <summary>Reads the certificates of PEM texts. As in Go, other blocks and damaged ones are skipped.</summary>
    public static CertificatePool FromPem(IEnumerable<string> texts) => new(texts
        .SelectMany(static text => PemItem.ReadAll(PemItem.Tidy(text)))
        .Where(static block => block is { Label: "CERTIFICATE", Headers.Count: 0 })
        .Select(static block => new ReadOnlyMemory<byte>(block.Bytes)));

    internal bool Contains(CertificateFields certificate) =>
        _bySubject.TryGetValue(KeyOf(certificate.Subject), out List<CertificateFields>? namesakes) && namesakes.Any(own => own.Der.Span.SequenceEqual(certificate.Der.Span));

    /// <summary>Everything with the right name, the likeliest first. Key identifiers only sort: many certificates have none or a wrong one.</summary>
    internal IEnumerable<CertificateFields> FindIssuers(CertificateFields certificate)
    {
        ReadOnlyMemory<byte> wanted = certificate.Extensions.AuthorityKeyId;
        return _bySubject.TryGetValue(KeyOf(certificate.Issuer), out List<CertificateFields>? namesakes)
            ? namesakes.OrderBy(candidate => Distance(candidate.Extensions.SubjectKeyId.Span, wanted.Span))
            : [];
    }

    private static int Distance(ReadOnlySpan<byte> has, ReadOnlySpan<byte> wanted)
    {
        if (has.SequenceEqual(wanted))
            return 0;
        return has.IsEmpty || wanted.IsEmpty ? 1 : 2;
    }

    private void Add(CertificateFields certificate)
    {
        if (Contains(certificate))
            return;
        string key = KeyOf(certificate.Subject);
        if (!_bySubject.TryGetValue(key, out List<CertificateFields>? namesakes))
            _bySubject[key] = namesakes = [];
        namesakes.Add(certificate);
    }

    // Byte for byte, as in Go: another spelling of a name is another name.
    private static string KeyOf(ReadOnlyMemory<byte> name) => Encoding.Latin1.GetString(name.Span);
}
