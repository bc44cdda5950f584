using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Reading;

namespace Cfssljson;

/// <summary>Keeps a private key from being replaced where that loses more than the pair that is being renewed.</summary>
internal static class KeyInPlace
{
    public const string Flag = "replace-key";

    /// <exception cref="PkiException">The key in place is a CA's, or its certificate would be left without a key.</exception>
    public static void Check(IReadOnlyList<OutputFile> files, string baseName)
    {
        string certificate = baseName + OutputFiles.CertificateSuffix;
        if (files.FirstOrDefault(file => file.ReplacesOther(baseName)) is not { } key || !File.Exists(certificate))
            return;
        string? loss = IsAuthority(certificate) ? $"is the key of the CA in {certificate}, which could never sign again"
            : files.Any(static file => file.Suffix == OutputFiles.CertificateSuffix) ? null
            : $"is the key of {certificate}, and the input has no new certificate";
        if (loss is not null)
        {
            throw new PkiException(
                $"Nothing was written: {baseName}{key.Suffix} {loss}", $"use another base name, or add -{Flag} to destroy that key");
        }
    }

    private static bool IsAuthority(string path)
    {
        try
        {
            return CertificateReader.ReadAll(InputFile.ReadText(path))[0].Extensions.OfType<X509BasicConstraintsExtension>()
                .Any(static constraints => constraints.CertificateAuthority);
        }
        catch (PkiException)
        {
            return false; // It is not a certificate.
        }
    }
}
