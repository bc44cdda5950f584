using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Cryptography;

namespace Etcd.Certificates.Verifying;

/// <summary>Checks who signed a certificate. The framework does this only inside a whole chain with its own trust rules.</summary>
public static class CertificateSignature
{
    /// <summary>True if the issuer's key made the certificate's signature; names, dates and usages are not looked at.</summary>
    public static bool IsSignedBy(X509Certificate2 certificate, X509Certificate2 issuer) =>
        IsSignedBy(certificate.RawDataMemory, issuer.PublicKey);

    public static bool IsSelfSigned(X509Certificate2 certificate) =>
        certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData) && IsSignedBy(certificate, certificate);

    /// <param name="der">A certificate or a signing request, which have the same outer form.</param>
    /// <exception cref="PkiException">This machine lacks the key's algorithm.</exception>
    public static bool IsSignedBy(ReadOnlyMemory<byte> der, PublicKey key)
    {
        try
        {
            return CertificateSignatures.IsSignedBy(der, key.ExportSubjectPublicKeyInfo());
        }
        catch (UnsupportedKeyException missing)
        {
            throw new PkiException($"cannot verify an {OpenSslAlgorithm.Find(key.Oid.Value)?.Name} signature", missing.Message);
        }
    }
}
