using System.Net;
using Etcd.Networking.Dns;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Dns;

/// <summary>The name servers are the tests' own, on loopback.</summary>
public sealed class DnsClientTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void LookupSrv_KnownName_GivesItsPlaces(bool onlyTcp)
    {
        using var server = new DnsServer(new IPEndPoint(IPAddress.Loopback, 0), onlyTcp);
        server.Add("_etcd-server._tcp.example.test", ("m1.example.test", 2380), ("m2.example.test", 2381));
        DnsClient resolver = Asking(server.EndPoint);
        Assert.Equal([new SrvTarget(10, 2380, "m1.example.test"), new SrvTarget(10, 2381, "m2.example.test")], resolver.LookupSrv("_etcd-server._tcp.example.test"));
        Assert.Equal($"lookup other on {server.EndPoint}: no such host", Assert.Throws<DnsLookupException>(() => resolver.LookupSrv("other")).Message);
    }

    /// <summary>A service of Kubernetes goes by its short name inside the cluster.</summary>
    [Theory]
    [InlineData("_etcd-server._tcp.etcd.default.svc", 5)]
    [InlineData("_etcd-server._tcp.etcd.default.svc", 1)]
    [InlineData("_etcd-server._tcp.etcd", 5)]
    public void LookupSrv_ShortName_IsCompletedFromTheSearchList(string name, int dots)
    {
        using var server = new DnsServer(new IPEndPoint(IPAddress.Loopback, 0));
        server.Add("_etcd-server._tcp.etcd.default.svc.cluster.local", ("etcd-0.etcd.default.svc.cluster.local", 2380));
        var settings = ResolverSettings.Read(["search default.svc.cluster.local svc.cluster.local cluster.local", $"options ndots:{dots}"]);
        var resolver = new DnsClient(settings with { Servers = [server.EndPoint] });
        Assert.Equal("etcd-0.etcd.default.svc.cluster.local", Assert.Single(resolver.LookupSrv(name)).Target);
        Assert.Throws<DnsLookupException>(() => resolver.LookupSrv(name + "."));
    }

    [Fact]
    public void LookupNames_AddressWithTwo_GivesBoth()
    {
        using var server = new DnsServer(new IPEndPoint(IPAddress.Loopback, 0));
        server.AddNames(IPAddress.Parse("127.0.0.9"), "node9.example.test", "m1.etcd.example.test");
        Assert.Equal(["node9.example.test", "m1.etcd.example.test"], Asking(server.EndPoint).LookupNames(IPAddress.Parse("127.0.0.9")));
        Assert.Empty(Asking(server.EndPoint).LookupNames(IPAddress.Parse("127.0.0.8")));
    }

    [Fact]
    public void LookupSrv_FirstServerIsDown_AsksTheNext()
    {
        using var server = new DnsServer(new IPEndPoint(IPAddress.Loopback, 0));
        server.Add("a", ("b", 1));
        Assert.Single(Asking(new IPEndPoint(IPAddress.Loopback, 1), server.EndPoint).LookupSrv("a"));
        Assert.Contains("no name server", Assert.Throws<DnsLookupException>(() => Asking().LookupSrv("a")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_OfAFile_AreThoseOfTheManual()
    {
        var settings = ResolverSettings.Read(
            ["# nameserver 1.2.3.4", "nameserver 127.0.0.53", "nameserver nonsense", "domain old.test", "search a.test. b.test", "options edns0 ndots:99 timeout:0 attempts:3 rotate"]);
        Assert.Equal([new IPEndPoint(IPAddress.Parse("127.0.0.53"), 53)], settings.Servers);
        Assert.Equal((15, TimeSpan.FromSeconds(1), 3), (settings.Dots, settings.Timeout, settings.Attempts));
        Assert.Equal(["m.a.test", "m.b.test", "m"], settings.FullNames("m"));
        Assert.Equal(["m.x", "m.x.a.test", "m.x.b.test"], (settings with { Dots = 1 }).FullNames("m.x"));
        Assert.Equal(["m."], settings.FullNames("m."));
    }

    private static DnsClient Asking(params IPEndPoint[] servers) => new(new ResolverSettings { Servers = servers });
}
