using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Networking.Dns;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Tests.Discovery;

public sealed class SrvDiscoveryTests
{
    private readonly Dictionary<string, IReadOnlyList<SrvTarget>> _zone = new(StringComparer.Ordinal);
    private readonly ServerOptions _options = new()
    {
        Member = { Name = "own" },
        InitialAdvertisePeerUrls =
        [new Uri("http://127.0.0.1:2382")],
        Discovery = { SrvDomain = "example.test" }
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Find_OwnRecordHasItsName_OthersHaveNumbers()
    {
        _zone["_etcd-server._tcp.example.test"] = [new(0, 2381, "localhost"), new(0, 2382, "localhost"), new(0, 2383, "localhost")];
        Assert.Equal("0=http://localhost:2381,own=http://localhost:2382,1=http://localhost:2383", await FindAsync());
    }

    [Fact]
    public async Task Find_SecureAndNamedService_AsksForThem()
    {
        _options.InitialAdvertisePeerUrls = [new Uri("https://127.0.0.1:2382")];
        _options.Discovery.SrvName = "east";
        _zone["_etcd-server-ssl-east._tcp.example.test"] = [new(0, 2382, "localhost")];
        Assert.Equal("own=https://localhost:2382", await FindAsync());
    }

    [Fact]
    public async Task Find_OwnRecordOfTheOtherScheme_IsRefused()
    {
        _zone["_etcd-server-ssl._tcp.example.test"] = [new(0, 2381, "localhost"), new(0, 2382, "localhost")];
        BootException refused = await Assert.ThrowsAsync<BootException>(() => FindAsync());
        Assert.Equal("error setting up initial cluster: cannot find local etcd member \"own\" in SRV records", refused.Message);
        // Somebody who will not be a member needs no record.
        Assert.Equal("0=https://localhost:2381", await FindAsync(isMember: false));
    }

    [Fact]
    public async Task Find_NoRecords_SaysWhichToPublish()
    {
        BootException refused = await Assert.ThrowsAsync<BootException>(() => FindAsync());
        Assert.Contains("error querying DNS SRV records for _etcd-server no such host", refused.Message, StringComparison.Ordinal);
        Assert.Contains("_etcd-server._tcp.example.test", refused.Fix, StringComparison.Ordinal);
    }

    private Task<string> FindAsync(bool isMember = true) => new SrvDiscovery(
        _options, name => _zone.GetValueOrDefault(name) ?? throw new DnsLookupException("no such host"), Logger.None).FindAsync(isMember, Cancellation);
}
