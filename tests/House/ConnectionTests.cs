using System.Text.RegularExpressions;

namespace House;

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

    private static bool Has(string path, string pattern) =>
        Regex.IsMatch(File.ReadAllText(path), pattern, RegexOptions.None, TimeSpan.FromSeconds(10));
}
