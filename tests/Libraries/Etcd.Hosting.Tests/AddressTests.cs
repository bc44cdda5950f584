using System.Net;
using System.Net.Sockets;
using Etcd.App.Commands.Gateway;
using Etcd.App.Commands.GrpcProxy;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Networking.Dns;
using Etcd.Networking.Sockets;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>Addresses mean and compare as in Go. Whole servers beside Go's are in tests/Compatibility/DropIn.</summary>
public sealed class AddressTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("http://[::1]:2380", "http://[0:0:0:0:0:0:0:1]:2380", true)]
    [InlineData("http://[2001:DB8::a]:2380", "http://[2001:db8:0::A]:2380", true)]
    [InlineData("http://[::ffff:10.0.0.1]:2380", "http://10.0.0.1:2380", true)]
    [InlineData("http://0.0.0.0:2380", "http://127.0.0.1:2380", false)]
    [InlineData("http://[fe80::1%251]:2380", "http://[fe80::1%252]:2380", false)]
    [InlineData("https://[::1]:2380", "http://[::1]:2380", false)]
    public async Task Urls_InTwoSpellings_CompareByAddress(string left, string right, bool isSame) =>
        Assert.Equal(isSame, await UrlComparison.FindDifferenceAsync([left], [right], TimeProvider.System, Cancellation) is null);

    [Theory]
    [InlineData("http://[fe80::1%251]:80", "[fe80::1%1]:80")]
    [InlineData("http://[::ffff:127.0.0.1]:1", "127.0.0.1:1")]
    public void ListenUrl_Spelling_BindsItsAddress(string url, string address) =>
        Assert.Equal(address, ListenAddress.Of(new Uri(url)).ToString());

    [Theory, SystemTest]
    [InlineData("0.0.0.0")]
    [InlineData("[::]")]
    public async Task Gateway_OnAWildcard_ServesBothFamilies(string host)
    {
        RealTool.RequirePrivateNetwork();
        int port = Ports.Next();
        var options = GatewayOptions.Read(["start", $"--listen-addr={host}:{port}", $"--endpoints=127.0.0.1:{Ports.Next()}"]).Options!;
        await using GatewayServer gateway = await GatewayServer.StartAsync(options, Logger.None, Cancellation);
        await ConnectByBothFamiliesAsync(port);
    }

    [Theory, SystemTest]
    [InlineData("0.0.0.0")]
    [InlineData("")]
    public async Task GrpcProxy_OnAWildcard_ServesBothFamilies(string host)
    {
        RealTool.RequirePrivateNetwork();
        int port = Ports.Next(), metrics = Ports.Next();
        string[] flags =
            [$"--listen-addr={host}:{port}", $"--metrics-addr=http://{host}:{metrics}", $"--endpoints=127.0.0.1:{Ports.Next()}"];
        GrpcProxySettings settings = GrpcProxySettings.Read(["start", .. flags]).Options!;
        await using GrpcProxyServer proxy = await GrpcProxyServer.StartAsync(settings, Logger.None, Cancellation);
        await ConnectByBothFamiliesAsync(port);
        await ConnectByBothFamiliesAsync(metrics);
    }

    [Fact, SystemTest]
    public void Wildcard_BesideAnIPv6AddressOnItsPort_LeavesIPv6ToThat()
    {
        RealTool.RequirePrivateNetwork();
        RequireIPv6();
        int port = Ports.Next();
        Uri[] urls = [new($"http://0.0.0.0:{port}"), new($"http://[::1]:{port}")];
        using ListenSockets sockets = ReservedListeners.Take(isShared: false, ("--listen-client-urls", urls));
        using Socket wildcard = sockets.Take(ListenAddress.Of(urls[0]));
        Assert.Equal(AddressFamily.InterNetwork, wildcard.AddressFamily);
    }

    [Theory]
    [InlineData("http://[::]:2379", "http://localhost:2379")]
    [InlineData("https://0.0.0.0:2379", "https://localhost:2379")]
    public void AdvertisedLocalhost_WhereGoKeepsIt_Stays(string listen, string advertise)
    {
        var options = new ServerOptions { ListenClientUrls = [new Uri(listen)], AdvertiseClientUrls = [new Uri(advertise)] };
        DefaultHost.Advertise(options, [], static () => "10.0.0.5");
        Assert.Equal(new Uri(advertise), options.AdvertiseClientUrls[0]);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Linux's interface requests")]
    public void InterfaceAddress_ByName_IsFound()
    {
        Assert.Equal(IPAddress.Loopback, LinuxSockets.IPv4Of("lo"));
        Assert.Null(LinuxSockets.IPv4Of("missing0"));
    }

    private static void RequireIPv6() =>
        Assert.SkipUnless(
            File.Exists("/proc/net/if_inet6")
                ? File.ReadAllText("/proc/net/if_inet6").Contains(" lo", StringComparison.Ordinal)
                : !OperatingSystem.IsLinux() && Socket.OSSupportsIPv6,
            "no ::1");

    private static async Task ConnectByBothFamiliesAsync(int port)
    {
        RequireIPv6();
        foreach (IPAddress address in (IPAddress[])[IPAddress.Loopback, IPAddress.IPv6Loopback])
        {
            using var client = new TcpClient(address.AddressFamily);
            await client.ConnectAsync(address, port, Cancellation);
        }
    }
}
