using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.TestKit;

namespace Cfssl.Tests;

public sealed class HostHintTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData("192.0.2.1, 192.0.2.2", "looks like a list")]
    [InlineData(" 192.0.2.1", "remove the blanks")]
    [InlineData("https://a.example", "without scheme")]
    [InlineData("a.example:2379", "without port")]
    [InlineData("[fd00::1]", "brackets")]
    [InlineData("192.0.2.0/24", "range")]
    [InlineData("192.0.2.256", "not a valid IP")]
    [InlineData("fd00::1", "")]
    [InlineData("*.a.example", "")]
    [InlineData("spiffe://a.example/etcd:1", "")]
    public void Host_ThatMatchesNoServer_HasAHint(string host, string hint)
    {
        File.WriteAllText(P("in.json"), $$"""{"CN":"x","hosts":["{{host}}"]}""");
        string error = OurTool.Cfssl("genkey", P("in.json")).Error;
        Assert.Equal(hint.Length > 0, error.Contains("matches no server", StringComparison.Ordinal));
        Assert.Contains(hint, error, StringComparison.Ordinal);
    }

    [Fact]
    public void HostnameFlag_WithBlanksAfterTheCommas_MakesAddresses()
    {
        File.WriteAllText(P("in.json"), """{"CN":"x"}""");
        using var ca = System.Text.Json.JsonDocument.Parse(OurTool.Cfssl("gencert", "-initca", P("in.json")).Succeeded().Output);
        File.WriteAllText(P("ca.pem"), ca.RootElement.GetProperty("cert").GetString());
        File.WriteAllText(P("ca-key.pem"), ca.RootElement.GetProperty("key").GetString());
        using var leaf = System.Text.Json.JsonDocument.Parse(OurTool.Cfssl(
            "gencert", "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), "-hostname", "192.0.2.1, 192.0.2.2",
            P("in.json")).Succeeded().Output);
        using var certificate = X509Certificate2.CreateFromPem(leaf.RootElement.GetProperty("cert").GetString());
        Assert.Equal(["192.0.2.1", "192.0.2.2"], AlternativeNames.Of(certificate).Addresses.Select(static address => address.ToString()));
    }

    public void Dispose() => _folder.Dispose();

    private string P(string name) => _folder.Combine(name);
}
