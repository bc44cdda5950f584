using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Cryptography.Certificates;

/// <summary>Whether one certificate's key signed another certificate, and if not, why, in Go's words.</summary>
internal static class CertificateSignatures
{
    private const string RsaKey = "1.2.840.113549.1.1.1", EcKey = "1.2.840.10045.2.1", Ed25519 = "1.3.101.112", Pss = "1.2.840.113549.1.1.10";

    /// <summary>Go refuses signatures made with shorter RSA keys.</summary>
    private const int FewestRsaBits = 1024;

    private const string Unsupported = "x509: cannot verify signature: algorithm unimplemented";

    /// <returns>Null if it did.</returns>
    public static string? Problem(CertificateFields certificate, CertificateFields authority)
    {
        bool maySign = authority.Extensions.IsAuthority ?? authority.Version < 3;
        if (!maySign || !authority.Extensions.AllowsSigning)
            return "x509: invalid signature: parent certificate cannot sign this kind of certificate";
        AsnReader identifier = new AsnReader(certificate.SignatureAlgorithm, AsnEncodingRules.DER).ReadSequence();
        string algorithm = identifier.ReadObjectIdentifier();
        if (Insecure(algorithm) is { } insecure)
            return "x509: cannot verify signature: insecure algorithm " + insecure;
        HashAlgorithmName? hash = algorithm == Pss ? PssHash(identifier) : HashOf(algorithm);
        try
        {
            return KeyKind(authority) switch
            {
                RsaKey when hash is { } known && algorithm.StartsWith("1.2.840.113549.", StringComparison.Ordinal) => CheckRsa(certificate, authority, known, algorithm == Pss),
                EcKey when hash is { } known && algorithm.StartsWith("1.2.840.10045.", StringComparison.Ordinal) => CheckEc(certificate, authority, known),
                Ed25519 when algorithm == Ed25519 => CheckEd25519(certificate, authority),
                RsaKey or EcKey or Ed25519 when hash is not null || algorithm == Ed25519 =>
                    $"x509: signature algorithm specifies an {Wanted(algorithm)} public key, but have public key of type {GoType(KeyKind(authority))}",
                _ => Unsupported,
            };
        }
        catch (Exception unknown) when (unknown is CryptographicException or PlatformNotSupportedException)
        {
            return Unsupported;
        }
    }

    private static string KeyKind(CertificateFields authority) =>
        new AsnReader(authority.PublicKey, AsnEncodingRules.DER).ReadSequence().ReadSequence().ReadObjectIdentifier();

    private static string Wanted(string algorithm) =>
        algorithm == Ed25519 ? "Ed25519" : algorithm.StartsWith("1.2.840.10045.", StringComparison.Ordinal) ? "ECDSA" : "RSA";

    private static string GoType(string keyKind) => keyKind switch
    {
        RsaKey => "*rsa.PublicKey",
        EcKey => "*ecdsa.PublicKey",
        _ => "ed25519.PublicKey",
    };

    private static string? Insecure(string algorithm) => algorithm switch
    {
        "1.2.840.113549.1.1.4" => "MD5-RSA",
        "1.2.840.113549.1.1.5" or "1.3.14.3.2.29" => "SHA1-RSA",
        "1.2.840.10045.4.1" => "ECDSA-SHA1",
        _ => null,
    };

    private static HashAlgorithmName? HashOf(string algorithm) => algorithm switch
    {
        "1.2.840.113549.1.1.11" or "1.2.840.10045.4.3.2" or "2.16.840.1.101.3.4.2.1" => HashAlgorithmName.SHA256,
        "1.2.840.113549.1.1.12" or "1.2.840.10045.4.3.3" or "2.16.840.1.101.3.4.2.2" => HashAlgorithmName.SHA384,
        "1.2.840.113549.1.1.13" or "1.2.840.10045.4.3.4" or "2.16.840.1.101.3.4.2.3" => HashAlgorithmName.SHA512,
        _ => null,
    };

    /// <summary>The parameters of RSASSA-PSS begin with the hash (RFC 4055 §3.1).</summary>
    private static HashAlgorithmName? PssHash(AsnReader identifier)
    {
        var hashTag = new Asn1Tag(TagClass.ContextSpecific, 0, isConstructed: true);
        AsnReader parameters = identifier.ReadSequence();
        return parameters.HasData && parameters.PeekTag().HasSameClassAndValue(hashTag)
            ? HashOf(parameters.ReadSequence(hashTag).ReadSequence().ReadObjectIdentifier())
            : null;
    }

    private static string? CheckRsa(CertificateFields certificate, CertificateFields authority, HashAlgorithmName hash, bool isPss)
    {
        using RSA key = RSA.Create();
        key.ImportSubjectPublicKeyInfo(authority.PublicKey.Span, out _);
        if (key.KeySize < FewestRsaBits)
            return $"crypto/rsa: {key.KeySize}-bit keys are insecure (see https://go.dev/pkg/crypto/rsa#hdr-Minimum_key_size)";
        return key.VerifyData(certificate.SignedPart.Span, certificate.Signature, hash, isPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1)
            ? null
            : "crypto/rsa: verification error";
    }

    private static string? CheckEc(CertificateFields certificate, CertificateFields authority, HashAlgorithmName hash)
    {
        using ECDsa key = ECDsa.Create();
        key.ImportSubjectPublicKeyInfo(authority.PublicKey.Span, out _);
        return key.VerifyData(certificate.SignedPart.Span, certificate.Signature, hash, DSASignatureFormat.Rfc3279DerSequence) ? null : "x509: ECDSA verification failure";
    }

    private static string? CheckEd25519(CertificateFields certificate, CertificateFields authority)
    {
        if (!SystemCryptography.Current.UsesOpenSsl)
            return $"{Unsupported}: {SystemCryptography.Current.Ed25519KeyProblem}";
        byte[] bytes = PublicKey.CreateFromSubjectPublicKeyInfo(authority.PublicKey.Span, out _).EncodedKeyValue.RawData;
        using var key = Ed25519Key.FromPublic(bytes);
        return key.Verify(certificate.SignedPart.Span, certificate.Signature) ? null : "x509: Ed25519 verification failure";
    }
}
