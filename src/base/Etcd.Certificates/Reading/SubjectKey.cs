using System.Formats.Asn1;
using System.Globalization;
using System.Numerics;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;

namespace Etcd.Certificates.Reading;

/// <summary>The public key of a certificate, read and checked by Go's rules.</summary>
internal sealed class SubjectKey
{
    private const int FewestRsaBits = 1024, MostRsaBits = 8192;
    private const string Dsa = "1.2.840.10040.4.1";

    /// <summary>The prime and the constant b of the curves that Go knows, y² = x³ - 3x + b (SP 800-186 §3.2.1).</summary>
    private static readonly Dictionary<string, (BigInteger Prime, BigInteger B)> s_curves = new(StringComparer.Ordinal)
    {
        ["1.3.132.0.33"] = (Power(224) - Power(96) + 1, Hex("B4050A850C04B3ABF54132565044B0B7D7BFD8BA270B39432355FFB4")),
        ["1.2.840.10045.3.1.7"] = (
            Power(256) - Power(224) + Power(192) + Power(96) - 1, Hex("5AC635D8AA3A93E7B3EBBD55769886BC651D06B0CC53B0F63BCE3C3E27D2604B")),
        ["1.3.132.0.34"] = (
            Power(384) - Power(128) - Power(96) + Power(32) - 1,
            Hex("B3312FA7E23EE7E4988E056BE3F82D19181D9C6EFE8141120314088F5013875AC656398D8A2ED19D2A85C8EDD3EC2AEF")),
        ["1.3.132.0.35"] = (
            Power(521) - 1,
            Hex("51953EB9618E1C9A1F929A21A0B68540EEA2DA725B99B315F3B8B489918EF109E1"
                + "56193951EC7E937B1652C0BD3BB1BF073573DF883D2C34F1EF451FD46B503F00")),
    };

    private readonly ReadOnlyMemory<byte> _parameters, _bits;
    private BigInteger _modulus;
    private long _exponent;

    /// <param name="der">SubjectPublicKeyInfo.</param>
    /// <exception cref="RefusedCertificateException">Go does not read a certificate with this key.</exception>
    public SubjectKey(ReadOnlyMemory<byte> der)
    {
        Der = der;
        DerReader fields = new DerReader(der, "malformed spki").Open();
        (Kind, _parameters) = fields.ReadAlgorithm();
        _bits = fields.ReadBits(out int unused);
        if (!IsKnown && Kind != Dsa)
            return;
        // Go would shift such a key, and OpenSSL, which checks the handshake's signature, would not.
        fields.Require(unused == 0);
        if (Kind == CertificateSignatures.RsaKey)
            ReadRsa();
        else if (Kind == CertificateSignatures.EcKey)
            CheckPoint();
        else if (Kind == Dsa)
            CheckDsa();
        else if (!_parameters.IsEmpty)
            throw RefusedCertificateException.Malformed($"{OpenSslAlgorithm.Find(Kind)!.Name} key encoded with illegal parameters");
        else if (Kind == OpenSslAlgorithm.Ed25519.Oid && _bits.Length != 32)
            throw RefusedCertificateException.Malformed("wrong Ed25519 public key size");
    }

    /// <summary>SubjectPublicKeyInfo, as the certificate has it.</summary>
    public ReadOnlyMemory<byte> Der { get; }

    /// <summary>The algorithm's object identifier.</summary>
    public string Kind { get; }

    /// <summary>0 for other keys.</summary>
    public long RsaBits => _modulus.GetBitLength();

    /// <summary>Why Go verifies no signature with this key; null if it does.</summary>
    public string? SigningProblem => Kind != CertificateSignatures.RsaKey ? null
        : RsaBits < FewestRsaBits ? $"crypto/rsa: {RsaBits}-bit keys are insecure (see https://go.dev/pkg/crypto/rsa#hdr-Minimum_key_size)"
        : _modulus.IsEven ? "crypto/rsa: public modulus is even"
        : _exponent < 2 ? "crypto/rsa: public exponent too small or negative"
        : long.IsEvenInteger(_exponent) ? "crypto/rsa: public exponent is even"
        : _exponent > int.MaxValue ? "crypto/rsa: public exponent too large"
        : null;

    /// <summary>Why Go's TLS takes no certificate with this key from the other side, not even one outside the chain.</summary>
    public string? SizeProblem => RsaBits > MostRsaBits ? UnsupportedSize : null;

    /// <summary>Why Go's TLS does not let the other side use this key; null if it does.</summary>
    public string? HandshakeProblem => !IsKnown ? $"tls: certificate contains an unsupported public key of type {Kind}"
        : RsaBits is > 0 and < FewestRsaBits ? UnsupportedSize
        : SizeProblem ?? SigningProblem;

    private bool IsKnown => Kind is CertificateSignatures.RsaKey or CertificateSignatures.EcKey || OpenSslAlgorithm.Find(Kind) is not null;

    private string UnsupportedSize => $"tls: an RSA key of {RsaBits} bits is not supported";

    /// <summary>Writes a SubjectPublicKeyInfo with only what has been checked, so that no other reader can find another key in it.
    /// </summary>
    public byte[] Export()
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            using (writer.PushSequence())
            {
                writer.WriteObjectIdentifier(Kind);
                if (IsKnown && !_parameters.IsEmpty)
                    writer.WriteEncodedValue(_parameters.Span);
            }
            writer.WriteBitString(Kind == CertificateSignatures.RsaKey ? ExportRsaNumbers() : _bits.Span);
        }
        return writer.Encode();
    }

    private static BigInteger Power(int bits) => BigInteger.One << bits;

    private static BigInteger Hex(string digits) =>
        BigInteger.Parse("0" + digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    private byte[] ExportRsaNumbers()
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            writer.WriteInteger(_modulus);
            writer.WriteInteger(_exponent);
        }
        return writer.Encode();
    }

    private void ReadRsa()
    {
        if (!_parameters.Span.SequenceEqual(DerReader.Null))
            throw RefusedCertificateException.Malformed("RSA key missing NULL parameters");
        DerReader numbers = new DerReader(_bits, "invalid RSA public key").Open();
        (_modulus, _exponent) = (numbers.ReadInteger(), numbers.ReadInt64());
        numbers.Require(_modulus.Sign > 0 && _exponent > 0);
    }

    /// <summary>A key store would check the same, but takes a hundred times as long to load a key.</summary>
    private void CheckPoint()
    {
        if (!s_curves.TryGetValue(
            new DerReader(_parameters, "invalid ECDSA parameters").ReadOid(), out (BigInteger Prime, BigInteger B) curve))
            throw RefusedCertificateException.Malformed("unsupported elliptic curve");
        ReadOnlySpan<byte> point = _bits.Span;
        if (point is [2 or 3, ..])
            throw RefusedCertificateException.Malformed("the elliptic curve point is compressed");
        int size = curve.Prime.GetByteCount(isUnsigned: true);
        if (point.Length == 1 + (2 * size) && point[0] == 4)
        {
            BigInteger x = new(point.Slice(1, size), isUnsigned: true, isBigEndian: true);
            BigInteger y = new(point[(1 + size)..], isUnsigned: true, isBigEndian: true);
            if (x < curve.Prime && y < curve.Prime && (((x * x * x) - (3 * x) + curve.B - (y * y)) % curve.Prime).IsZero)
                return;
        }
        throw RefusedCertificateException.Malformed("failed to unmarshal elliptic curve point");
    }

    /// <summary>No such key signs anything, but a damaged one makes its certificate unreadable.</summary>
    private void CheckDsa()
    {
        DerReader numbers = new DerReader(_parameters, "invalid DSA parameters").Open();
        numbers.Require(new DerReader(_bits, "invalid DSA public key").ReadInteger().Sign > 0);
        for (int i = 0; i < 3; i++)
            numbers.Require(numbers.ReadInteger().Sign > 0);
    }
}
