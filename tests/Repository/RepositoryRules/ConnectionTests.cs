using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>No outgoing connection is left to .NET's own rules for CAs and proxies (docs/reference/outgoing-connections.md).</summary>
public sealed class ConnectionTests
{
    [Theory]
    [InlineData(@"new HttpClient\b", "[Hh]andler")]
    [InlineData("new SocketsHttpHandler", "UseProxy = false|EnvironmentProxy")]
    [InlineData("new SslClientAuthenticationOptions", "CertificateChainPolicy")]
    [InlineData("CustomTrustStore", "ServerCertificateCheck")]
    public void Source_ThatSetsUpAClient_OverridesTheDefaults(string setUp, string needed) =>
        Assert.DoesNotContain(
            Repository.Sources("src").Concat(Repository.Sources("apps")), path => Has(path, setUp) && !Has(path, needed));

    /// <summary>Any other key works on Linux and fails on Windows.</summary>
    [Fact]
    public void Source_ThatGivesACertificateItsKey_UsesTlsKeys() =>
        Assert.DoesNotContain(
            Repository.Sources("src").Concat(Repository.Sources("apps")),
            static path => Has(path, @"CopyWithPrivateKey|CreateFrom(EncryptedPem|PemFile|Pem\(\w+,)|SslStreamCertificateContext\.Create")
                && !Has(path, "TlsKeys"));

    /// <summary>.NET's readers differ from Go's, and it builds its own chain for a certificate that it is given directly.</summary>
    [Theory]
    [InlineData(@"GetNameInfo\(|ImportFromPemFile|LoadCertificateFromFile|CreateFromPemFile|CreateFromEncryptedPem|\bServerCertificate =")]
    [InlineData(@"[cC]ertificates\.ImportFromPem|ClientCertificates = \[|SslStreamCertificateContext\.Create")]
    public void Source_OutsideTheHomeOfCertificates_HasNoWayOfItsOwnForCertificates(string way) =>
        Assert.DoesNotContain(
            Repository.Sources("src").Concat(Repository.Sources("apps")),
            path => Has(path, way) && !path.Contains("Etcd.Certificates/Keys/", StringComparison.Ordinal));

    private static bool Has(string path, string pattern) =>
        Regex.IsMatch(File.ReadAllText(path), pattern, RegexOptions.None, TimeSpan.FromSeconds(10));
}
