using Etcd.Api.Admission;
using Etcd.Foundation.Logging;
using Etcd.Server.Boot;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

public sealed class LimitsFileTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    private string Path => _folder.Combine("limits.yaml");

    [Theory]
    [InlineData("- user: '*'\r\n  Prefix: /a/\r\n  requests-per-second: 0.5\r\n  bytes-per-second: 1_000\r\n  keys-per-second: 2e1")]
    [InlineData("""[{"user": "*", "prefix": "/a/", "requests-per-second": 0.5, "bytes-per-second": "1000", "keys-per-second": 20}]""")]
    public void File_InYamlOrJson_IsRead(string text) =>
        Assert.Equal([new RateLimit { User = "*", Prefix = "/a/", RequestsPerSecond = 0.5, BytesPerSecond = 1000, KeysPerSecond = 20 }], Open(text).Limits);

    [Theory]
    [InlineData("- keys-per-second: 0", "line 1: keys-per-second is \"0\"; write a number above 0")]
    [InlineData("- keys-per-second: -1", "line 1: keys-per-second is \"-1\"")]
    [InlineData("- keys-per-second: NaN", "line 1: keys-per-second is \"NaN\"")]
    [InlineData("- keys-per-second: 1,5", "line 1: keys-per-second is \"1,5\"")]
    [InlineData("- user: a\n  bytes-per-second: 1MB", "line 2: bytes-per-second is \"1MB\"")]
    [InlineData("- prefix: a\n  quota: lots", "line 2: quota is \"lots\"; write a size")]
    [InlineData("- prefix: a\n  quota-keys: 1.5", "line 2: quota-keys is \"1.5\"")]
    [InlineData("- user: a\n  quota: 1MB", "line 1: a quota is for a prefix")]
    [InlineData("- user: a", "line 1: this limit has no rate")]
    [InlineData("- user:\n  keys-per-second: 1", "line 1: user needs one value")]
    [InlineData("- user: *\n  keys-per-second: 1", "in quotes")]
    [InlineData("- user: a\n  user: b", "line 2: user stands twice")]
    [InlineData("- request-per-second: 1", "requests-per-second")]
    [InlineData("- user:\u00a0a\n  keys-per-second: 1", "line 1 has a no-break space")]
    [InlineData("user: a", "line 1: the file must be a list")]
    public void Mistake_StopsTheStart_AndIsNamed(string text, string expected) =>
        Assert.Contains(expected, Assert.Throws<BootException>(() => Open(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void File_WithQuotas_HasThemBesideTheRates()
    {
        LimitsFile file = Open(
            "- prefix: /a/\n  quota: 1.5 MiB\n- prefix: /b/\n  quota-keys: 1_000\n  keys-per-second: 5\n- prefix: /c/\n  quota: none");

        Assert.Equal([new PrefixQuota("/a/", 3 << 19, Keys: null), new PrefixQuota("/b/", Bytes: null, 1000)], file.Quotas);
        Assert.Equal([new RateLimit { Prefix = "/b/", KeysPerSecond = 5 }], file.Limits);
    }

    [Fact]
    public void ChangedFile_Counts_UnlessItHasAMistake()
    {
        LimitsFile file = Open("- keys-per-second: 1");
        foreach ((string rate, double expected) in new[] { ("2", 2.0), ("many", 2), ("3", 3) })
        {
            File.WriteAllText(Path, "- keys-per-second: " + rate);
            file.ReadAgain();
            Assert.Equal(expected, Assert.Single(file.Limits).KeysPerSecond);
        }
    }

    public void Dispose() => _folder.Dispose();

    private LimitsFile Open(string text)
    {
        File.WriteAllText(Path, text);
        return new LimitsFile(Path, Logger.None);
    }
}
