using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.TestKit.Keys;

/// <summary>A company's root CA, which signs requests with the extensions that they ask for.</summary>
public sealed class TestCompany
{
    private readonly string _keyPem;

    public TestCompany(DateTimeOffset now, string name = "CN=Root", bool hasUsage = true)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        if (hasUsage)
            request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        RequestPem = request.CreateSigningRequestPem();
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using X509Certificate2 root = request.CreateSelfSigned(now.AddYears(-1), now.AddYears(20));
        (RootPem, _keyPem) = (root.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem());
    }

    public string RootPem { get; }

    /// <summary>For another root to cross-sign this one.</summary>
    public string RequestPem { get; }

    /// <param name="subject">In place of the requested one.</param>
    /// <returns>The certificate and the root, in PEM.</returns>
    public string Sign(string requestPem, DateTimeOffset from, DateTimeOffset to, string? subject = null)
    {
        using var root = X509Certificate2.CreateFromPem(RootPem, _keyPem);
        CertificateRequest asked = CertificateRequest
            .LoadSigningRequestPem(requestPem, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);
        var request = new CertificateRequest(subject is null ? asked.SubjectName : new(subject), asked.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in asked.CertificateExtensions)
            request.CertificateExtensions.Add(extension);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(root, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        using X509Certificate2 signed = request.Create(root, from, to, [1]);
        return $"{signed.ExportCertificatePem()}\n{RootPem}";
    }
}
