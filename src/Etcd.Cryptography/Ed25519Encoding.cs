using System.Formats.Asn1;

namespace Etcd.Cryptography;

/// <summary>Ed25519 keys in DER (RFC 8410).</summary>
public static class Ed25519Encoding
{
    /// <summary>Names both the kind of key and the signature algorithm.</summary>
    public const string Oid = "1.3.101.112";

    /// <summary>The AlgorithmIdentifier, which has no parameters.</summary>
    public static ReadOnlySpan<byte> Algorithm => [0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70];

    /// <returns>The 32 bytes of a private key in PKCS#8 form; null if the bytes are anything else.</returns>
    public static byte[]? ReadSeed(ReadOnlySpan<byte> pkcs8)
    {
        try
        {
            AsnReader key = new AsnReader(pkcs8.ToArray(), AsnEncodingRules.BER).ReadSequence();
            key.ReadInteger();
            if (key.ReadSequence().ReadObjectIdentifier() != Oid)
                return null;
            byte[] seed = new AsnReader(key.ReadOctetString(), AsnEncodingRules.BER).ReadOctetString();
            return seed.Length == Ed25519Key.KeyBytes ? seed : null;
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    public static byte[] WritePkcs8(ReadOnlySpan<byte> seed) =>
        [0x30, 0x2e, 0x02, 0x01, 0x00, .. Algorithm, 0x04, 0x22, 0x04, 0x20, .. seed];

    public static byte[] WriteSubjectPublicKeyInfo(ReadOnlySpan<byte> publicKey) =>
        [0x30, 0x2a, .. Algorithm, 0x03, 0x21, 0x00, .. publicKey];
}
