using Etcd.App.Commands.Discovery;

namespace Etcd.Hosting.Tests.Discovery;

public sealed class DiscoveryServerOptionsTests
{
    [Fact]
    public void Read_FlagsOfTheOldProgram_AndVariables()
    {
        var options = new DiscoveryServerOptions();
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["DISC_HOST"] = "http://disc.example", ["DISC_ADDR"] = ":1" };
        Assert.Null(options.Read(["-a", ":8087", "--etcd=http://127.0.0.1:1,http://127.0.0.1:2", "--token-ttl", "24h"], environment, out _));
        Assert.Equal(8087, options.Listen.Port);
        Assert.Equal(2, options.Backing.Count);
        Assert.Equal("http://disc.example", options.Prefix);
        Assert.Equal(TimeSpan.FromDays(1), options.TokenTtl);
    }

    [Theory]
    [InlineData("flag provided but not defined: -nothing", "--nothing")]
    [InlineData("flag needs an argument: -a", "-a")]
    [InlineData("invalid value \"example.org:1\" for flag -a: the host must be an IP address of this machine", "-a", "example.org:1")]
    [InlineData("invalid value \"127.0.0.1:2379\" for flag -e:", "-e", "127.0.0.1:2379")]
    [InlineData("invalid value \"soon\" for flag -token-ttl: parse error", "--token-ttl", "soon")]
    [InlineData("invalid value \"disc\" for flag -h: not a URL", "-h", "disc")]
    public void Read_Nonsense_IsRefused(string text, params string[] arguments)
    {
        string? refusal = new DiscoveryServerOptions().Read(arguments, new Dictionary<string, string>(StringComparer.Ordinal), out bool isHelp);
        Assert.StartsWith(text, refusal, StringComparison.Ordinal);
        Assert.False(isHelp);
    }
}
