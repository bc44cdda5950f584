using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Foundation.Logging;
using Etcd.TestKit;

namespace Etcd.Tls.Tests;

/// <summary>docs/formats/peer.md#self-signed-certificates.</summary>
public sealed class SelfSignedFilesTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Fact]
    public void Prepare_FirstStart_MakesEtcdsCertificate()
    {
        (string cert, string key) = Prepare(years: 3);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(key));
        Assert.StartsWith("-----BEGIN EC PRIVATE KEY-----", File.ReadAllText(key), StringComparison.Ordinal);
        using X509Certificate2 certificate = X509Certificate2.CreateFromPemFile(cert, key);
        Assert.Equal("O=etcd", certificate.Subject);
        Assert.Equal("O=etcd", certificate.Issuer);
        Assert.Equal(521, certificate.GetECDsaPublicKey()!.KeySize);
        Assert.Equal("1.2.840.10045.4.3.4", certificate.SignatureAlgorithm.Value); // ecdsa-with-SHA512
        Assert.Equal(3 * 365, (certificate.NotAfter - certificate.NotBefore).TotalDays);
        AlternativeNames names = AlternativeNames.Of(certificate);
        Assert.Equal(["127.0.0.1"], names.Addresses.Select(static address => address.ToString()));
        Assert.Equal(["localhost"], names.Dns);
        Assert.Equal(
            ["1.3.6.1.5.5.7.3.1"], certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().Single().EnhancedKeyUsages.Cast<Oid>().Select(static oid => oid.Value));
        Assert.False(certificate.Extensions.OfType<X509BasicConstraintsExtension>().Single().CertificateAuthority);
    }

    [Fact]
    public void Prepare_SecondStart_UsesTheSameFiles()
    {
        (string cert, _) = Prepare();
        string first = File.ReadAllText(cert);
        Prepare();
        Assert.Equal(first, File.ReadAllText(cert));
    }

    [Fact]
    public void Prepare_NoYears_IsRefused() =>
        Assert.Equal("selfSignedCertValidity is invalid,it should be greater than 0", Assert.Throws<TlsConfigException>(() => Prepare(years: 0)).Message);

    /// <summary>On a first start it is these files that make the data directory.</summary>
    [Fact]
    public void Prepare_MakesFoldersThatOthersCannotRead()
    {
        SelfSignedFiles.Prepare(_folder.Combine("data/fixtures/peer"), ["127.0.0.1"], 1, Logger.None, TimeProvider.System);
        foreach (string folder in new[] { "data", "data/fixtures", "data/fixtures/peer" })
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, new DirectoryInfo(_folder.Combine(folder)).UnixFileMode);
    }

    public void Dispose() => _folder.Dispose();

    private SelfSignedFiles Prepare(int years = 1) =>
        SelfSignedFiles.Prepare(_folder.Combine("fixtures/client"), ["127.0.0.1", "localhost", "127.0.0.1"], years, Logger.None, TimeProvider.System);
}
