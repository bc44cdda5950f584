using System.Formats.Asn1;
using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Server.Tokens;

/// <summary>Finds the 32 bytes of an Ed25519 key in its PEM file (RFC 8410).</summary>
/// <remarks><code>
/// PRIVATE KEY: SEQUENCE { INTEGER 0, SEQUENCE { OID 1.3.101.112 }, OCTET STRING { OCTET STRING seed }, … }
/// PUBLIC KEY:  SEQUENCE { SEQUENCE { OID 1.3.101.112 }, BIT STRING key }
/// </code></remarks>
internal static class Ed25519Pem
{
    private const string Ed25519 = "1.3.101.112";

    /// <returns>The seed; null if the PEM holds something else.</returns>
    /// <exception cref="AsnContentException">It is not DER.</exception>
    public static byte[]? ReadPrivate(string pem)
    {
        if (Open(pem, "PRIVATE KEY") is not { } sequence || !sequence.TryReadInt32(out _) || !IsEd25519(sequence))
            return null;
        byte[] inner = sequence.ReadOctetString();
        byte[] seed = new AsnReader(inner, AsnEncodingRules.DER).ReadOctetString();
        CryptographicOperations.ZeroMemory(inner);
        return seed.Length == Ed25519Key.KeyBytes ? seed : null;
    }

    /// <returns>The public key; null if the PEM holds something else.</returns>
    /// <exception cref="AsnContentException">It is not DER.</exception>
    public static byte[]? ReadPublic(string pem)
    {
        if (Open(pem, "PUBLIC KEY") is not { } sequence || !IsEd25519(sequence))
            return null;
        byte[] key = sequence.ReadBitString(out _);
        return key.Length == Ed25519Key.KeyBytes ? key : null;
    }

    private static AsnReader? Open(string pem, string label)
    {
        PemFields fields = PemEncoding.Find(pem);
        return pem[fields.Label] == label ? new AsnReader(Convert.FromBase64String(pem[fields.Base64Data]), AsnEncodingRules.DER).ReadSequence() : null;
    }

    private static bool IsEd25519(AsnReader sequence) => sequence.ReadSequence().ReadObjectIdentifier() == Ed25519;
}
