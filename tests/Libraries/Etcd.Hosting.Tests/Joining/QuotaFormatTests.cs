using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

/// <summary>How a client's quota is given and stored (docs/formats/certificates.md#quotas).</summary>
public sealed class QuotaFormatTests
{
    private const string Start = "v1/client:app:0123456789abcdef=";

    [Fact]
    public void Lines_OfVersion1_AreReadAndWrittenAsBefore()
    {
        string[] lines = File.ReadAllLines(Path.Combine(Golden.Root, "../Libraries/Etcd.Hosting.Tests/Joining/Golden/quotas"));
        ClientRole app = new("app", "0123456789abcdef"), ann = new("ann@example.com", "fedcba9876543210");
        ClientQuota[] quotas =
            [new(app, "/app/", 100_000_000, 5000), new(app, "/a+b=c \u00e9%", null, 7), new(ann, "logs", 1L << 31, null)];
        Assert.Equal(quotas, lines.Select(ClientQuota.Parse));
        Assert.Equal(lines, quotas.Select(static quota => quota.Text));
    }

    [Theory]
    [InlineData(Start + "++a")]
    [InlineData(Start + "1+1+")]
    [InlineData(Start + "0+1+a")]
    [InlineData(Start + "x+1+a")]
    [InlineData(Start + "1+1+%FF")]
    [InlineData(Start + "1+1+a+b")]
    [InlineData("v1/app=1+1+a")]
    [InlineData("v2/client:app:0123456789abcdef=1+1+a")]
    public void Parse_AnyOtherKey_IsIgnored(string key) => Assert.Null(ClientQuota.Parse(key));

    [Theory]
    [InlineData("4096", "4 KiB")]
    [InlineData("1234B", "1234 B")]
    [InlineData("100MB", "100 MB")]
    [InlineData("100 mb", "100 MB")]
    [InlineData("1.5G", "1500 MB")]
    [InlineData("2Gi", "2 GiB")]
    [InlineData("64kB", "64 kB")]
    [InlineData("", null)]
    [InlineData("0", null)]
    [InlineData("-1", null)]
    [InlineData("MB", null)]
    [InlineData("1e6", null)]
    [InlineData("1,5GB", null)]
    [InlineData("1.2.3", null)]
    [InlineData("9000000TiB", null)]
    public void ParseSize_TakesTheUsualUnits(string text, string? shown) =>
        Assert.Equal(shown, ClientQuota.ParseSize(text) is { } bytes ? ByteCount.FormatExactly(bytes) : null);
}
