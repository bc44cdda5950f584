using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Pki.Cluster;
using Etcd.Pki.Rotating;

namespace Etcd.Pki.Managed;

/// <summary>A client's certificate and its bundle of trusted CAs.</summary>
internal sealed record ClientFiles(string CertificateFile, string TrustFile)
{
    /// <summary>Null if the file does not exist.</summary>
    /// <exception cref="PkiException">It is damaged.</exception>
    public X509Certificate2? ReadCertificate() =>
        File.Exists(CertificateFile) ? CertificateReader.ReadAll(InputFile.ReadText(CertificateFile))[0] : null;

    /// <summary>Whether the certificate is from a CA that may have certified keys which are not on the cluster's list.</summary>
    /// <exception cref="PkiException">A file is damaged.</exception>
    public bool HasCaFromBeforeTheList()
    {
        using X509Certificate2? own = ReadCertificate();
        return own is not null && File.Exists(TrustFile) && CertificateReader.ReadAll(InputFile.ReadText(TrustFile))
            .Any(ca => IsIssuer(ca, own) && CaNames.KindOf(ca) != CaKind.Listed);
    }

    /// <summary>The type of a new key of another client: that of the CA which has issued this one's certificate.</summary>
    /// <exception cref="PkiException">A file is damaged.</exception>
    public KeySpec FindKeyType()
    {
        using X509Certificate2? own = ReadCertificate();
        return own is not null && CasIn(TrustFile).FirstOrDefault(ca => CertificateSignature.IsSignedBy(own, ca)) is { } issuer
            ? KeyTypes.Under(issuer)
            : KeySpec.Default;
    }

    /// <summary>Whether the certificate's CA is known, and no rotation leads from it to a CA in that file.</summary>
    /// <exception cref="PkiException">A file is damaged.</exception>
    public bool IsOfAnotherCluster(string clusterTrustFile)
    {
        using X509Certificate2? own = ReadCertificate();
        string[] lineages = [.. CasIn(TrustFile).Where(ca => own is not null && IsIssuer(ca, own)).Select(CaNames.LineageOf)];
        return lineages.Length > 0 && CasIn(clusterTrustFile) is [_, ..] cas && !cas.Select(CaNames.LineageOf).Intersect(lineages).Any();
    }

    /// <summary>Writes what a member has issued. The bundle goes first: a certificate of a new CA tells the cluster that its holder's
    /// file has that CA.</summary>
    /// <param name="issued">The certificate and the CAs as PEM, and the id of the member.</param>
    /// <param name="key">That the certificate must be for.</param>
    /// <returns>When the certificate ends.</returns>
    /// <exception cref="PkiException">The certificate would not work, or a file cannot be written.</exception>
    public DateTimeOffset Store((string Certificate, string Trusted, ulong MemberId) issued, PublicKey key, DateTimeOffset now)
    {
        using X509Certificate2 certificate = CertificateReader.ReadOne(issued.Certificate);
        if (!certificate.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.ExportSubjectPublicKeyInfo()))
        {
            throw new PkiException(
                "the new certificate is for another key: a proxy has called the member with its own", "name the members in --endpoints");
        }
        if (!certificate.IsValidAt(now))
        {
            throw new PkiException(
                $"member {issued.MemberId:x} has issued a certificate that is not valid at this machine's time; it was not stored",
                "on both machines, run: timedatectl set-ntp true");
        }
        ManagedFiles.Real.WritePublic(TrustFile, OtherCas(issued.Trusted) + issued.Trusted);
        ManagedFiles.Real.WritePublic(CertificateFile, issued.Certificate);
        return certificate.End();
    }

    /// <summary>A bundle may serve other purposes, too. Only this cluster's CAs are replaced.</summary>
    private string OtherCas(string trusted)
    {
        string lineage = CaNames.LineageOf(CertificateReader.ReadAll(trusted)[0]);
        return string.Concat(CasIn(TrustFile).Where(ca => CaNames.LineageOf(ca) != lineage)
            .Select(static ca => PemItem.Write("CERTIFICATE", ca.RawData)).Where(pem => !trusted.Contains(pem, StringComparison.Ordinal)));
    }

    private static bool IsIssuer(X509Certificate2 ca, X509Certificate2 own) => CaReference.ToIssuerOf(own).Fits(CaReference.To(ca));

    private static X509Certificate2[] CasIn(string file) => File.Exists(file) ? CertificateReader.FindAll(InputFile.ReadText(file)) : [];
}
