using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Testing;

/// <summary>The certificates of one test server: files in PEM, signed by an authority that exists for it alone.</summary>
/// <remarks>They are valid for a day, for <c>localhost</c> and the loopback addresses.</remarks>
public sealed class TestCertificates
{
    private static readonly Oid s_serverUse = new("1.3.6.1.5.5.7.3.1"), s_clientUse = new("1.3.6.1.5.5.7.3.2");

    private TestCertificates(string folder)
    {
        Authority = Path.Combine(folder, "ca.pem");
        Server = Path.Combine(folder, "server.pem");
        ServerKey = Path.Combine(folder, "server-key.pem");
        Client = Path.Combine(folder, "client.pem");
        ClientKey = Path.Combine(folder, "client-key.pem");
    }

    /// <summary>The authority's certificate, which clients trust.</summary>
    public string Authority { get; }

    /// <summary>The client's certificate.</summary>
    public string Client { get; }

    /// <summary>The client's private key.</summary>
    public string ClientKey { get; }

    internal string Server { get; }

    internal string ServerKey { get; }

    internal static TestCertificates WriteTo(string folder)
    {
        var files = new TestCertificates(folder);
        DateTimeOffset now = DateTimeOffset.UtcNow, from = now.AddMinutes(-5), until = now.AddDays(1);
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Etcd.Testing", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using X509Certificate2 authority = request.CreateSelfSigned(from, until);
        File.WriteAllText(files.Authority, authority.ExportCertificatePem());
        WritePair(authority, "CN=localhost", files.Server, files.ServerKey, from, until);
        WritePair(authority, "CN=client", files.Client, files.ClientKey, from, until);
        return files;
    }

    private static void WritePair(X509Certificate2 authority, string subject, string certificateFile, string keyFile, DateTimeOffset from, DateTimeOffset until)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([s_serverUse, s_clientUse], critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        using X509Certificate2 certificate = request.Create(authority, from, until, RandomNumberGenerator.GetBytes(16));
        File.WriteAllText(certificateFile, certificate.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
    }
}
