using System.Security.Cryptography;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;

namespace Etcd.Certificates.Verifying;

/// <summary>Verifies the signatures of certificates and requests, and says in Go's words why one does not count.</summary>
public static class CertificateSignatures
{
    public const string RsaKey = PrivateKeys.RsaOid;
    internal const string EcKey = PrivateKeys.EcOid, Pss = "1.2.840.113549.1.1.10";

    private const string Unsupported = "x509: cannot verify signature: algorithm unimplemented";

    /// <summary>Whether a key has made the signature, also with SHA-1. It does not ask whether the key may sign.</summary>
    /// <param name="signed">A certificate or a signing request, which have the same outer form.</param>
    /// <param name="publicKey">SubjectPublicKeyInfo.</param>
    /// <exception cref="UnsupportedKeyException">This machine lacks the algorithm. False would report a good signature as forged.
    /// </exception>
    public static bool IsSignedBy(ReadOnlyMemory<byte> signed, ReadOnlyMemory<byte> publicKey)
    {
        try
        {
            DerReader parts = new DerReader(signed, "malformed certificate").Open();
            ReadOnlyMemory<byte> data = parts.ReadWhole();
            (string Oid, ReadOnlyMemory<byte> Parameters) algorithm = parts.ReadAlgorithm();
            string keyKind = new DerReader(publicKey, "malformed spki").Open().ReadAlgorithm().Oid;
            return (keyKind != RsaKey || new SubjectKey(publicKey).SigningProblem is null)
                && Verify(data.Span, algorithm, ReadSignature(ref parts), keyKind, publicKey.Span) is null;
        }
        catch (RefusedCertificateException)
        {
            return false;
        }
    }

    /// <summary>Compat: Go shifts a signature that does not fill its last byte to the right.</summary>
    internal static byte[] ReadSignature(ref DerReader parts)
    {
        byte[] signature = parts.ReadBits(out int unused).ToArray();
        for (int at = signature.Length - 1; unused > 0 && at >= 0; at--)
            signature[at] = (byte)((((at > 0 ? signature[at - 1] : 0) << 8) | signature[at]) >> unused);
        return signature;
    }

    /// <returns>Null if the authority may sign, and has signed the certificate with a sound algorithm.</returns>
    internal static string? Problem(CertificateFields certificate, CertificateFields authority)
    {
        bool maySign = authority.Extensions.IsAuthority ?? authority.Version < 3;
        if (!maySign || !authority.Extensions.AllowsSigning)
            return "x509: invalid signature: parent certificate cannot sign this kind of certificate";
        if (Insecure(certificate.SignatureAlgorithm.Oid) is { } insecure)
            return "x509: cannot verify signature: insecure algorithm " + insecure;
        SubjectKey key = authority.Key;
        try
        {
            return key.SigningProblem
                ?? Verify(certificate.SignedPart.Span, certificate.SignatureAlgorithm, certificate.Signature, key.Kind, key.Export());
        }
        catch (UnsupportedKeyException missing)
        {
            return $"{Unsupported}: {missing.Message}";
        }
    }

    private static string? Verify(
        ReadOnlySpan<byte> data, (string Oid, ReadOnlyMemory<byte> Parameters) identifier, byte[] signature, string keyKind,
        ReadOnlySpan<byte> publicKey)
    {
        string algorithm = identifier.Oid;
        HashAlgorithmName? hash = algorithm == Pss ? PssHash(identifier.Parameters) : HashOf(algorithm);
        string? wanted = OpenSslAlgorithm.Find(algorithm)?.Oid
            ?? (hash is null ? null : algorithm.StartsWith("1.2.840.10045.", StringComparison.Ordinal) ? EcKey : RsaKey);
        if (wanted is null || (hash is null && !identifier.Parameters.IsEmpty) || GoNames(keyKind) is not { } given)
            return Unsupported;
        if (wanted != keyKind)
            return $"x509: signature algorithm specifies an {GoNames(wanted)!.Value.Word} public key, but have public key of type {given.Type}";
        try
        {
            return keyKind switch
            {
                RsaKey => CheckRsa(data, signature, publicKey, hash!.Value, algorithm == Pss),
                EcKey => CheckEc(data, signature, publicKey, hash!.Value),
                _ => CheckWithOpenSsl(data, signature, publicKey, OpenSslAlgorithm.Find(keyKind)!),
            };
        }
        catch (Exception unknown) when (unknown is PlatformNotSupportedException or (CryptographicException and not UnsupportedKeyException))
        {
            return Unsupported;
        }
    }

    private static (string Word, string Type)? GoNames(string keyKind) => keyKind switch
    {
        RsaKey => ("RSA", "*rsa.PublicKey"),
        EcKey => ("ECDSA", "*ecdsa.PublicKey"),
        _ when OpenSslAlgorithm.Find(keyKind) is { } other => (other.Name, other.IsMlDsa ? "*mldsa.PublicKey" : "ed25519.PublicKey"),
        _ => null,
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
        "1.2.840.113549.1.1.5" or "1.2.840.10045.4.1" => HashAlgorithmName.SHA1,
        "1.2.840.113549.1.1.11" or "1.2.840.10045.4.3.2" => HashAlgorithmName.SHA256,
        "1.2.840.113549.1.1.12" or "1.2.840.10045.4.3.3" => HashAlgorithmName.SHA384,
        "1.2.840.113549.1.1.13" or "1.2.840.10045.4.3.4" => HashAlgorithmName.SHA512,
        _ => null,
    };

    /// <summary>Reads the parameters of PSS (RFC 4055 §3.1). Go takes only a mask of the same hash, and a salt of its length.</summary>
    private static HashAlgorithmName? PssHash(ReadOnlyMemory<byte> parameters)
    {
        const string Mgf1 = "1.2.840.113549.1.1.8", Problem = "malformed parameters";
        try
        {
            DerReader fields = new DerReader(parameters, Problem).Open();
            string hash = ReadHash(Field(0));
            DerReader mask = Field(1).Open();
            bool isUsual = mask.ReadOid() == Mgf1 && ReadHash(mask) == hash;
            long salt = Field(2).ReadInt64();
            return !isUsual || (fields.HasData && Field(3).ReadInt64() != 1) || fields.HasData ? null : (hash, salt) switch
            {
                ("2.16.840.1.101.3.4.2.1", 32) => HashAlgorithmName.SHA256,
                ("2.16.840.1.101.3.4.2.2", 48) => HashAlgorithmName.SHA384,
                ("2.16.840.1.101.3.4.2.3", 64) => HashAlgorithmName.SHA512,
                _ => null,
            };

            DerReader Field(int number)
            {
                DerReader field = fields.Open(DerReader.ConstructedField + number);
                var only = new DerReader(field.ReadWhole(), Problem);
                field.RequireEnd();
                return only;
            }
        }
        catch (RefusedCertificateException)
        {
            return null; // A field that is left out stands for SHA-1.
        }

        static string ReadHash(DerReader reader)
        {
            (string oid, ReadOnlyMemory<byte> more) = reader.ReadAlgorithm();
            reader.Require(more.IsEmpty || more.Span.SequenceEqual(DerReader.Null));
            return oid;
        }
    }

    private static string? CheckRsa(
        ReadOnlySpan<byte> data, byte[] signature, ReadOnlySpan<byte> publicKey, HashAlgorithmName hash, bool isPss)
    {
        using RSA key = RSA.Create();
        key.ImportSubjectPublicKeyInfo(publicKey, out _);
        RSASignaturePadding padding = isPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1;
        return signature.Length == (key.KeySize + 7) / 8 && key.VerifyData(data, signature, hash, padding)
            ? null
            : "crypto/rsa: verification error";
    }

    private static string? CheckEc(ReadOnlySpan<byte> data, byte[] signature, ReadOnlySpan<byte> publicKey, HashAlgorithmName hash)
    {
        using ECDsa key = ECDsa.Create();
        key.ImportSubjectPublicKeyInfo(publicKey, out _);
        return key.VerifyData(data, signature, hash, DSASignatureFormat.Rfc3279DerSequence) ? null : "x509: ECDSA verification failure";
    }

    private static string? CheckWithOpenSsl(
        ReadOnlySpan<byte> data, byte[] signature, ReadOnlySpan<byte> publicKey, OpenSslAlgorithm algorithm)
    {
        using var key = OpenSslKey.FromPublic(algorithm, publicKey);
        return key.Verify(data, signature) ? null : $"x509: {algorithm.Name} verification failure";
    }
}
