using System.Formats.Asn1;
using System.Numerics;

namespace Etcd.Cryptography.Certificates;

/// <summary>The parts of a certificate that decide whether it is accepted, read as strictly as Go reads them (RFC 5280 §4.1).</summary>
/// <remarks><code>
/// Certificate = { tbs, signature algorithm, signature }
/// tbs         = { [0] version, serial, signature algorithm, issuer, { not before, not after }, subject, public key, [1], [2], [3] extensions }
/// </code>
/// The framework's class finds damage only when a field is asked for, and keeps some fields to itself.</remarks>
internal sealed class CertificateFields
{
    public const string LargeExponent = "crypto/rsa: public exponent too large";

    private const int MostRsaBits = 8192;

    private static readonly Asn1Tag s_version = new(TagClass.ContextSpecific, 0, isConstructed: true);
    private static readonly Asn1Tag s_issuerId = new(TagClass.ContextSpecific, 1), s_subjectId = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag s_extensions = new(TagClass.ContextSpecific, 3, isConstructed: true);

    private CertificateFields(ReadOnlyMemory<byte> der)
    {
        Der = der;
        AsnReader outer = new AsnReader(der, AsnEncodingRules.DER).ReadSequence();
        SignedPart = outer.PeekEncodedValue();
        AsnReader tbs = outer.ReadSequence();
        Version = ReadVersion(tbs);
        Serial = tbs.ReadInteger();
        if (Serial.Sign < 0)
            throw RefusedCertificateException.Malformed("negative serial number");
        SignatureAlgorithm = outer.ReadEncodedValue();
        if (!tbs.ReadEncodedValue().Span.SequenceEqual(SignatureAlgorithm.Span))
            throw RefusedCertificateException.Malformed("inner and outer signature algorithm identifiers don't match");
        Signature = outer.ReadBitString(out _);
        Issuer = ReadName(tbs);
        AsnReader validity = tbs.ReadSequence();
        (NotBefore, NotAfter) = (ReadTime(validity), ReadTime(validity));
        Subject = ReadName(tbs);
        PublicKey = tbs.PeekEncodedValue();
        KeyProblem = CheckKey(tbs.ReadSequence());
        foreach (Asn1Tag unused in (ReadOnlySpan<Asn1Tag>)[s_issuerId, s_subjectId])
        {
            if (Version > 1 && tbs.HasData && tbs.PeekTag().HasSameClassAndValue(unused))
                tbs.ReadEncodedValue();
        }
        Extensions = Version == 3 && tbs.HasData ? CertificateExtensions.Read(tbs.ReadSequence(s_extensions).ReadSequence()) : CertificateExtensions.None;
    }

    public ReadOnlyMemory<byte> Der { get; }

    /// <summary>What the signature covers.</summary>
    public ReadOnlyMemory<byte> SignedPart { get; }

    public int Version { get; }

    public BigInteger Serial { get; }

    /// <summary>The whole identifier, with its parameters.</summary>
    public ReadOnlyMemory<byte> SignatureAlgorithm { get; }

    public byte[] Signature { get; }

    public ReadOnlyMemory<byte> Issuer { get; }

    public ReadOnlyMemory<byte> Subject { get; }

    /// <summary>SubjectPublicKeyInfo.</summary>
    public ReadOnlyMemory<byte> PublicKey { get; }

    /// <summary>Why Go's TLS does not let the other side use this key; null if it does.</summary>
    public string? KeyProblem { get; }

    /// <summary>UTC, as <see cref="NotAfter"/>.</summary>
    public DateTime NotBefore { get; }

    public DateTime NotAfter { get; }

    public CertificateExtensions Extensions { get; }

    /// <exception cref="RefusedCertificateException">Go could not read it either.</exception>
    public static CertificateFields Read(ReadOnlyMemory<byte> der)
    {
        try
        {
            return new CertificateFields(der);
        }
        catch (AsnContentException)
        {
            throw RefusedCertificateException.Malformed("malformed certificate");
        }
    }

    /// <summary>Go takes no number above 31 bits in an object identifier, which excludes those made from a UUID.</summary>
    public static bool IsReadableType(string type) =>
        Array.TrueForAll(type.Split('.'), static number => int.TryParse(number, provider: null, out _));

    public static string ReadType(AsnReader reader) => reader.ReadObjectIdentifier() is var type && IsReadableType(type)
        ? type
        : throw RefusedCertificateException.Malformed($"malformed OID \"{type}\"");

    private static int ReadVersion(AsnReader tbs)
    {
        int version = 1;
        if (tbs.PeekTag().HasSameClassAndValue(s_version) && (!tbs.ReadSequence(s_version).TryReadInt32(out version) || version++ is < 0 or > 2))
            throw RefusedCertificateException.Malformed("invalid version");
        return version;
    }

    /// <returns>The <see cref="KeyProblem"/>.</returns>
    /// <exception cref="RefusedCertificateException">Go does not even read a certificate with this key.</exception>
    private static string? CheckKey(AsnReader publicKey)
    {
        AsnReader algorithm = publicKey.ReadSequence();
        string kind = algorithm.ReadObjectIdentifier();
        byte[] key = publicKey.ReadBitString(out _);
        if (kind == CertificateSignatures.RsaKey)
        {
            if (!algorithm.HasData || algorithm.PeekTag() != Asn1Tag.Null)
                throw RefusedCertificateException.Malformed("RSA key missing NULL parameters");
            AsnReader numbers = new AsnReader(key, AsnEncodingRules.DER).ReadSequence();
            long bits = numbers.ReadInteger().GetBitLength();
            return bits is < CertificateSignatures.FewestRsaBits or > MostRsaBits ? $"tls: an RSA key of {bits} bits is not supported"
                : numbers.TryReadInt32(out _) ? null
                : LargeExponent;
        }
        if (kind != CertificateSignatures.EcKey)
            return OpenSslAlgorithm.Find(kind) is null ? $"tls: certificate contains an unsupported public key of type {kind}" : null;
        if (algorithm.PeekTag() != Asn1Tag.ObjectIdentifier)
            throw RefusedCertificateException.Malformed("invalid ECDSA parameters");
        if (algorithm.ReadObjectIdentifier() is not ("1.3.132.0.33" or "1.2.840.10045.3.1.7" or "1.3.132.0.34" or "1.3.132.0.35"))
            throw RefusedCertificateException.Malformed("unsupported elliptic curve");
        return key is [4, ..] ? null : throw RefusedCertificateException.Malformed("the elliptic curve point is compressed");
    }

    private static ReadOnlyMemory<byte> ReadName(AsnReader tbs)
    {
        ReadOnlyMemory<byte> name = tbs.ReadEncodedValue();
        DistinguishedNames.Check(name);
        return name;
    }

    private static DateTime ReadTime(AsnReader validity) =>
        (validity.PeekTag().HasSameClassAndValue(Asn1Tag.UtcTime) ? validity.ReadUtcTime() : validity.ReadGeneralizedTime()).UtcDateTime;
}
