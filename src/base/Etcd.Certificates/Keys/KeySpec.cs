using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;

namespace Etcd.Certificates.Keys;

/// <summary>Which key a request wants.</summary>
/// <param name="Algorithm"><c>rsa</c>, <c>ecdsa</c>, <c>ed25519</c> or <c>ml-dsa</c>; not checked before <see cref="Check"/>.</param>
/// <param name="Bits">RSA: modulus bits, 2048 to 8192. ECDSA: 256, 384 or 521. ML-DSA: 44, 65 or 87. Ignored for Ed25519.</param>
public sealed record KeySpec(string Algorithm, int Bits)
{
    public const int SmallestRsaBits = 2048;
    public const int LargestRsaBits = 8192;

    public const string MlDsaName = "ml-dsa";

    /// <summary>What a request without a <c>key</c> gets.</summary>
    public static KeySpec Default { get; } = new("ecdsa", 256);

    /// <summary>Null for RSA and ECDSA.</summary>
    public OpenSslAlgorithm? FromOpenSsl => Algorithm switch
    {
        "ed25519" => OpenSslAlgorithm.Ed25519,
        MlDsaName => OpenSslAlgorithm.MlDsaSizes.FirstOrDefault(size => size.Size == Bits),
        _ => null,
    };

    /// <summary>The kind of an existing key; null if it is none of these.</summary>
    public static KeySpec? Of(PublicKey key)
    {
        if (OpenSslAlgorithm.Find(key.Oid.Value) is { } other)
            return new KeySpec(other.IsMlDsa ? MlDsaName : "ed25519", other.Size);
        try
        {
            // The fields are read directly, because OpenSSL 3.0 is slow to load a key.
            return key.Oid.Value switch
            {
                CertificateSignatures.RsaKey =>
                    new KeySpec("rsa", (int)Open(key.EncodedKeyValue).ReadSequence().ReadInteger().GetBitLength()),
                "1.2.840.10045.2.1" => Open(key.EncodedParameters).ReadObjectIdentifier() switch
                {
                    "1.3.132.0.33" => new KeySpec("ecdsa", 224),
                    "1.2.840.10045.3.1.7" => Default,
                    "1.3.132.0.34" => new KeySpec("ecdsa", 384),
                    "1.3.132.0.35" => new KeySpec("ecdsa", 521),
                    _ => null,
                },
                _ => null,
            };
        }
        catch (AsnContentException)
        {
            return null;
        }

        static AsnReader Open(AsnEncodedData? field) => new(field?.RawData, AsnEncodingRules.BER);
    }

    /// <exception cref="PkiException">2400, with cfssl's reason.</exception>
    public void Check()
    {
        switch (Algorithm)
        {
            case "rsa" when Bits < SmallestRsaBits:
                throw Refused("RSA key is too weak", $"key.size {Bits} is too small: write 2048 or more");
            case "rsa" when Bits > LargestRsaBits:
                throw Refused("RSA key size too large", $"key.size {Bits} is too large: 8192 is the limit, 4096 is plenty");
            case "ecdsa" when Bits is not (256 or 384 or 521):
                throw Refused("invalid curve", $"key.size {Bits} is not an ECDSA curve: write 256, 384 or 521");
            case MlDsaName when FromOpenSsl is null:
                throw Refused("invalid parameter set", $"key.size {Bits} is not a size of ML-DSA: write 44, 65 or 87");
            case MlDsaName when !MlDsa.IsSupported:
                throw Refused("ML-DSA is not available", MlDsa.Problem);
            case "rsa" or "ecdsa" or "ed25519" or MlDsaName:
                return;
            default:
                throw Refused(
                    "invalid algorithm", $"key.algo \"{Algorithm}\" is unknown: write \"rsa\", \"ecdsa\", \"ed25519\" or \"ml-dsa\"");
        }
    }

    private static PkiException Refused(string message, string fix) =>
        new(PkiErrorCategory.PrivateKey, PkiReason.GenerationFailed, message, fix);
}
