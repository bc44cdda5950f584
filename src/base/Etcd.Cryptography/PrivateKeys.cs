using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Cryptography;

/// <summary>Reads plain private keys for every program. As in Go, the bytes decide the form, and not the label of their PEM block.
/// </summary>
/// <remarks><code>
/// PKCS#1 = { version, INTEGER modulus, … }
/// PKCS#8 = { version, { algorithm, parameters }, OCTET STRING key, … }
/// SEC 1  = { version, OCTET STRING scalar, [0] curve, [1] public point }
/// </code></remarks>
public static class PrivateKeys
{
    public const string RsaOid = "1.2.840.113549.1.1.1", EcOid = "1.2.840.10045.2.1";


    private const string Readable =
        "only RSA, ECDSA (P-256, P-384, P-521), Ed25519 and ML-DSA keys in PKCS#1, PKCS#8 or SEC 1 form can be read";

    private static readonly Asn1Tag s_curve = new(TagClass.ContextSpecific, 0, isConstructed: true);

    /// <summary>The first block that has a key. OpenSSL writes <c>EC PARAMETERS</c> before it, and some files have certificates too.
    /// </summary>
    public static PemItem? FindIn(IEnumerable<PemItem> blocks) =>
        blocks.FirstOrDefault(static block => block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal));

    /// <returns>An <see cref="RSA"/>, an <see cref="ECDsa"/> or an <see cref="OpenSslKey"/>.</returns>
    /// <exception cref="CryptographicException">The message says which keys can be read.</exception>
    /// <exception cref="UnsupportedKeyException">This machine lacks the key's algorithm.</exception>
    public static AsymmetricAlgorithm Read(ReadOnlyMemory<byte> der)
    {
        try
        {
            AsnReader fields = Open(der);
            if (fields.PeekTag().HasSameClassAndValue(Asn1Tag.Integer))
                return ReadRsa(der);
            if (fields.PeekTag().HasSameClassAndValue(Asn1Tag.PrimitiveOctetString))
                return ReadEc(fields, curve: null);
            AsnReader algorithm = fields.ReadSequence();
            byte[] key = fields.ReadOctetString();
            return algorithm.ReadObjectIdentifier() switch
            {
                RsaOid => ReadRsa(key),
                EcOid =>
                    ReadEc(Open(key), algorithm.HasData && IsOid(algorithm) ? algorithm.ReadObjectIdentifier() : null),
                var oid => OpenSslKey.FromPrivate(OpenSslAlgorithm.Find(oid) ?? throw new CryptographicException(), key),
            };
        }
        catch (Exception error) when (error is AsnContentException or NotSupportedException or ArgumentException
            or (CryptographicException and not UnsupportedKeyException))
        {
            throw new CryptographicException(Readable, error);
        }
    }

    /// <summary>Whether a private key belongs to a public one. Parameters do not count, because issuers write those of RSA in two ways.
    /// </summary>
    public static bool Matches(AsymmetricAlgorithm key, PublicKey wanted) =>
        PublicKeyOf(key) is var own && own.Oid.Value == wanted.Oid.Value
        && own.EncodedKeyValue.RawData.AsSpan().SequenceEqual(wanted.EncodedKeyValue.RawData);

    internal static PublicKey PublicKeyOf(AsymmetricAlgorithm key) =>
        PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportSubjectPublicKeyInfo(), out _);

    private static bool IsOid(AsnReader reader) => reader.PeekTag().HasSameClassAndValue(Asn1Tag.ObjectIdentifier);

    /// <returns>The fields after the version.</returns>
    private static AsnReader Open(ReadOnlyMemory<byte> der)
    {
        AsnReader fields = new AsnReader(der, AsnEncodingRules.BER).ReadSequence();
        fields.ReadIntegerBytes();
        return fields;
    }

    private static RSA ReadRsa(ReadOnlyMemory<byte> pkcs1)
    {
        // A certificate shares such a key. It would copy any other, which fails if there are more than two primes.
        RSA rsa = SystemCryptography.Current.UsesOpenSsl ? new RSAOpenSsl() : RSA.Create();
        rsa.ImportRSAPrivateKey(pkcs1.Span, out _);
        return rsa;
    }

    /// <summary>Like Go, it computes the public point, which a file may lack or have compressed, and takes a scalar with too many or too
    /// few leading zeros.</summary>
    private static ECDsa ReadEc(AsnReader fields, string? curve)
    {
        ReadOnlySpan<byte> scalar = fields.ReadOctetString().AsSpan().TrimStart((byte)0);
        (ECCurve named, int bytes) = (curve ?? fields.ReadSequence(s_curve).ReadObjectIdentifier()) switch
        {
            "1.2.840.10045.3.1.7" => (ECCurve.NamedCurves.nistP256, 32),
            "1.3.132.0.34" => (ECCurve.NamedCurves.nistP384, 48),
            "1.3.132.0.35" => (ECCurve.NamedCurves.nistP521, 66),
            _ => throw new CryptographicException(),
        };
        byte[] padded = new byte[bytes];
        scalar.CopyTo(padded.AsSpan(bytes - scalar.Length));
        return ECDsa.Create(new ECParameters { Curve = named, D = padded });
    }
}
