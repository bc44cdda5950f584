using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;

namespace Etcd.Certificates.Files;

/// <summary>Reads certificates for every program. Whether one is accepted is up to <see cref="ChainVerifier"/>.</summary>
public static class CertificateFiles
{
    /// <summary>Go's texts.</summary>
    public const string NoPem = "tls: failed to find any PEM data in certificate input", Malformed = "x509: malformed certificate";

    /// <summary>Reads a file of trusted CAs. As in Go's etcd, a certificate counts under any label. Other blocks are skipped.</summary>
    /// <exception cref="UnusableFileException">It has no certificate, or a damaged one.</exception>
    public static IReadOnlyList<X509Certificate2> ReadTrusted(PemFile file)
    {
        var trusted = new List<X509Certificate2>();
        foreach (PemItem block in PemItem.ReadAll(file.Text))
        {
            if (TryLoad(block.Bytes, out X509Certificate2? certificate))
                trusted.Add(certificate);
            else if (block.Label.EndsWith("CERTIFICATE", StringComparison.Ordinal))
                throw file.Reject(Malformed, "contains a block that is not a certificate: copy the CA's certificate again");
        }
        return trusted.Count > 0 ? trusted : throw file.Reject(
            NoPem, "does not contain a certificate: name the PEM file of the CA that issues the certificates of the other side");
    }

    /// <summary>Loads one certificate that Go reads. One that only the framework reads is also loaded, so that it can be described.
    /// </summary>
    public static bool TryLoad(ReadOnlySpan<byte> der, [NotNullWhen(true)] out X509Certificate2? certificate) =>
        TryLoad(der, isForIssuing: false, out certificate);

    /// <summary>The same for the tools that copy and show extensions through the framework, which must be able to read them.</summary>
    public static bool TryLoadForIssuing(ReadOnlySpan<byte> der, [NotNullWhen(true)] out X509Certificate2? certificate) =>
        TryLoad(der, isForIssuing: true, out certificate);

    private static bool TryLoad(ReadOnlySpan<byte> der, bool isForIssuing, [NotNullWhen(true)] out X509Certificate2? certificate)
    {
        certificate = null;
        try
        {
            certificate = X509CertificateLoader.LoadCertificate(der);
            bool isReadByGo = CertificateFields.Of(certificate) is not null;
            if (isForIssuing || !isReadByGo)
                TouchEverything(certificate, isReadByGo);
            return true;
        }
        catch (Exception error) when (error is CryptographicException or NotSupportedException or ArgumentException)
        {
            certificate?.Dispose();
            certificate = null;
            return false;
        }
    }

    /// <summary>The framework finds damage only when a field is asked for.</summary>
    private static void TouchEverything(X509Certificate2 certificate, bool isReadByGo)
    {
        _ = certificate.NotBefore;
        _ = certificate.NotAfter;
        _ = certificate.SerialNumberBytes;
        _ = certificate.SignatureAlgorithm;
        DistinguishedNames.Read(certificate.SubjectName.RawData);
        DistinguishedNames.Read(certificate.IssuerName.RawData);
        foreach (X509Extension extension in certificate.Extensions)
        {
            _ = extension switch
            {
                { Oid.Value: AlternativeName.Oid } => AlternativeName.ReadAll(extension.RawData),
                X509BasicConstraintsExtension constraints => (object)constraints.CertificateAuthority,
                X509KeyUsageExtension usage => usage.KeyUsages,
                X509EnhancedKeyUsageExtension usages => usages.EnhancedKeyUsages,
                X509SubjectKeyIdentifierExtension identifier => identifier.SubjectKeyIdentifierBytes,
                X509AuthorityKeyIdentifierExtension identifier => identifier.KeyIdentifier,
                X509AuthorityInformationAccessExtension access when !isReadByGo =>
                    (access.EnumerateOcspUris().Count(), access.EnumerateCAIssuersUris().Count()),
                _ => null,
            };
        }
        // The key stores of other systems also reject sound keys.
        if (!SystemCryptography.Current.UsesOpenSsl)
            return;
        using RSA? rsa = certificate.GetRSAPublicKey();
        using ECDsa? ecdsa = certificate.GetECDsaPublicKey();
    }
}
