using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.TestKit.Keys;

/// <summary>A company's root CA, which signs requests as they are.</summary>
public sealed class TestCompany
{
    private readonly string _keyPem;

    public TestCompany(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Root", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 root = request.CreateSelfSigned(now.AddYears(-1), now.AddYears(20));
        (RootPem, _keyPem) = (root.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem());
    }

    public string RootPem { get; }

    /// <returns>The certificate and the root, in PEM.</returns>
    public string Sign(string requestPem, DateTimeOffset from, DateTimeOffset to)
    {
        using var root = X509Certificate2.CreateFromPem(RootPem, _keyPem);
        using X509Certificate2 signed = CertificateRequest
            .LoadSigningRequestPem(requestPem, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions)
            .Create(root, from, to, [1]);
        return $"{signed.ExportCertificatePem()}\n{RootPem}";
    }
}
