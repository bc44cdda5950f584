using System.Numerics;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;

namespace Etcd.Certificates.Reading;

/// <summary>A certificate, read as strictly as Go reads it (RFC 5280 §4.1). Whatever a certificate decides, it comes from here. Immutable.
/// </summary>
/// <remarks><code>
/// Certificate = { tbs, signature algorithm, signature }
/// tbs         = { [0] version, serial, signature algorithm, issuer, { not before, not after }, subject, public key, [1], [2], [3] extensions }
/// </code>
/// The framework's class reads by other rules: for example, it finds names in a certificate of version 1, to which no constraint has been
/// applied. It only carries a certificate through the interfaces that demand it; <see cref="Of"/> leads back to the fields.</remarks>
public sealed class CertificateFields
{
    private static readonly ConditionalWeakTable<X509Certificate2, CertificateFields?> s_known = [];

    private CertificateFields(ReadOnlyMemory<byte> der)
    {
        Der = der;
        var all = new DerReader(der, "malformed certificate");
        DerReader outer = all.Open();
        SignedPart = outer.ReadWhole();
        DerReader tbs = new DerReader(SignedPart, "malformed certificate").Open();
        Version = tbs.Has(DerReader.ConstructedField) ? ReadVersion(tbs.Open(DerReader.ConstructedField)) : 1;
        Serial = tbs.ReadInteger();
        if (Serial.Sign < 0)
            throw RefusedCertificateException.Malformed("negative serial number");
        ReadOnlyMemory<byte> algorithm = outer.ReadWhole();
        if (!tbs.ReadWhole().Span.SequenceEqual(algorithm.Span))
            throw RefusedCertificateException.Malformed("inner and outer signature algorithm identifiers don't match");
        SignatureAlgorithm = new DerReader(algorithm, "malformed signature algorithm identifier").ReadAlgorithm();
        Issuer = tbs.ReadWhole();
        DistinguishedNames.Check(Issuer);
        DerReader validity = tbs.Open();
        (NotBefore, NotAfter) = (validity.ReadTime(), validity.ReadTime());
        Subject = tbs.ReadWhole();
        string commonName = DistinguishedNames.Check(Subject);
        Key = new SubjectKey(tbs.ReadWhole());
        for (int unique = DerReader.Field + 1; Version > 1 && unique <= DerReader.Field + 2; unique++)
        {
            if (tbs.Has(unique))
                tbs.Read(unique);
        }
        // Compat: Go ignores whatever follows, and so the extensions of an older version.
        Extensions = Version == 3 && tbs.Has(DerReader.ConstructedField + 3)
            ? CertificateExtensions.Read(tbs.Open(DerReader.ConstructedField + 3).Open())
            : CertificateExtensions.None;
        Names = new CertificateNames(Subject, commonName, Extensions.AlternativeNames ?? []);
        Signature = CertificateSignatures.ReadSignature(ref outer);
        if (all.HasData)
            throw RefusedCertificateException.Malformed("trailing data");
    }

    public ReadOnlyMemory<byte> Der { get; }

    public int Version { get; }

    public BigInteger Serial { get; }

    /// <summary>DER, as <see cref="Subject"/>.</summary>
    public ReadOnlyMemory<byte> Issuer { get; }

    public ReadOnlyMemory<byte> Subject { get; }

    public CertificateNames Names { get; }

    /// <summary>UTC, as <see cref="NotAfter"/>.</summary>
    public DateTime NotBefore { get; }

    public DateTime NotAfter { get; }

    public CertificateExtensions Extensions { get; }

    /// <summary>The size of the key; 0 if it is not an RSA key.</summary>
    public long RsaBits => Key.RsaBits;

    /// <summary>What the signature covers.</summary>
    internal ReadOnlyMemory<byte> SignedPart { get; }

    internal (string Oid, ReadOnlyMemory<byte> Parameters) SignatureAlgorithm { get; }

    internal byte[] Signature { get; }

    internal SubjectKey Key { get; }

    /// <summary>The fields that the verifier has checked, if the object is from <see cref="Load"/>. Any other object is read once.
    /// </summary>
    /// <returns>Null if Go could not read the certificate.</returns>
    public static CertificateFields? Of(X509Certificate2 certificate) =>
        s_known.GetValue(certificate, static unread => TryRead(unread.RawData));

    /// <summary>Makes the framework's object that carries these fields.</summary>
    /// <exception cref="System.Security.Cryptography.CryptographicException">The system's library does not take the certificate.
    /// </exception>
    public X509Certificate2 Load()
    {
        X509Certificate2 certificate = X509CertificateLoader.LoadCertificate(Der.Span);
        s_known.Add(certificate, this);
        return certificate;
    }

    /// <returns>Go's text, or null if the certificate is good for the host.</returns>
    public string? HostProblem(string host) => HostNames.Problem(this, host);

    /// <exception cref="System.Security.Cryptography.CryptographicException">Go could not read it either.</exception>
    public static CertificateFields Read(ReadOnlyMemory<byte> der) => new(der);

    private static int ReadVersion(DerReader field) => field.ReadInt64() is >= 0 and <= 2 and var number && !field.HasData
        ? (int)number + 1
        : throw RefusedCertificateException.Malformed("invalid version");

    private static CertificateFields? TryRead(ReadOnlyMemory<byte> der)
    {
        try
        {
            return new CertificateFields(der);
        }
        catch (RefusedCertificateException)
        {
            return null;
        }
    }
}
