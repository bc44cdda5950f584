using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>One CA with its private key.</summary>
public sealed record Ca(string CertificatePem, string KeyPem)
{
    /// <summary>Null unless a company's CA has signed its key too.</summary>
    public CompanyChain? Company { get; internal init; }

    /// <summary>SHA-256 of its SubjectPublicKeyInfo.</summary>
    public byte[] Pin
    {
        get
        {
            using X509Certificate2 certificate = ReadCertificate();
            return PinOf(certificate);
        }
    }

    public static byte[] PinOf(X509Certificate2 certificate) => SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo());

    public string Subject => Reference.Name;

    /// <summary>As the certificates that it has issued name it.</summary>
    internal CaReference Reference
    {
        get
        {
            using X509Certificate2 certificate = ReadCertificate();
            return CaReference.To(certificate);
        }
    }

    /// <summary>Whether a company's CA has changed its subject so far that its files need version 4.</summary>
    internal bool IsRenamed
    {
        get
        {
            using X509Certificate2? certificate = Company is null ? null : ReadCertificate();
            return certificate is not null && CaNames.IsRenamed(certificate);
        }
    }

    public X509Certificate2 ReadCertificate() => CertificateReader.ReadOne(CertificatePem);

    public bool HasIssued(X509Certificate2 certificate)
    {
        using X509Certificate2 own = ReadCertificate();
        return CertificateSignature.IsSignedBy(certificate, own);
    }

    /// <summary>32 bytes that only holders of the private key can compute, different for each purpose.</summary>
    public byte[] DeriveKey(string purpose)
    {
        using PrivateKey key = PrivateKeyReader.Read(KeyPem);
        byte[] secret = Encoding.ASCII.GetBytes(key.ToPem());
        return HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, SHA256.HashSizeInBytes, info: Encoding.UTF8.GetBytes(purpose));
    }

    /// <summary>Leaves the key out.</summary>
    public override string ToString() => Convert.ToHexStringLower(Pin);

    /// <summary>By name and key.</summary>
    internal bool Is(X509Certificate2 certificate)
    {
        using X509Certificate2 own = ReadCertificate();
        return CaReference.IsSameCa(own, certificate);
    }

    /// <summary>False also for bytes that are not a certificate.</summary>
    internal bool Is(byte[] certificateDer)
    {
        try
        {
            using X509Certificate2 certificate = CertificateReader.ReadDer(certificateDer);
            return Is(certificate);
        }
        catch (PkiException)
        {
            return false;
        }
    }

    /// <param name="chain">As it was stored; empty for none.</param>
    /// <exception cref="PkiException">The chain is cut off, or is that of another CA.</exception>
    internal Ca Under(IEnumerable<PemItem> chain)
    {
        var company = new CompanyChain(string.Concat(chain.Select(static block => PemItem.Write("CERTIFICATE", block.Bytes))));
        return company.Pem.Length == 0 ? this
            : company.Certificates is [var first, .., var root] && Is(first) && CompanyChain.IsRoot(root)
                ? this with { Company = company }
            : throw new PkiException($"the company's certificates do not lead from \"{Subject}\" to a root");
    }

    /// <exception cref="PkiException">It is not a CA's certificate with its key.</exception>
    internal Ca Checked()
    {
        using X509Certificate2 certificate = ReadCertificate();
        using PrivateKey key = PrivateKeyReader.Read(KeyPem);
        if (!CertificateUsage.IsTrustableAuthority(certificate))
            throw new PkiException($"\"{certificate.Subject}\" is not a CA certificate: its basicConstraints lack CA:true");
        return key.Matches(certificate.PublicKey) ? this : throw new PkiException($"the key is not that of \"{certificate.Subject}\"");
    }
}
