using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Networking.Dialling;

namespace Etcd.Foundation.Tests.Dialling;

public sealed class ProxyTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", "https://127.0.0.2:1", true)]
    [InlineData("", "https://10.1.2.3:1", false)]
    [InlineData("", "http://10.1.2.3:1", true)]
    [InlineData("*", "https://10.1.2.3:1", true)]
    [InlineData("x, 10.9.9.9/8", "https://10.1.2.3:1", true)]
    [InlineData("10.0.0.0/16", "https://10.1.2.3:1", false)]
    [InlineData("fd00::/8", "https://[fd00::2]:1", true)]
    [InlineData("fd00::2", "https://[fd00::2]:1", true)]
    [InlineData("[fd00::2]:2", "https://[fd00::2]:1", false)]
    [InlineData("Example.test", "https://m1.example.test:1", true)]
    [InlineData("example.test:1", "https://example.test:1", true)]
    [InlineData("example.test", "https://myexample.test:1", false)]
    [InlineData(".example.test", "https://example.test:1", false)]
    [InlineData("*.example.test", "https://m1.example.test:1", true)]
    public void IsBypassed_FollowsGosRules(string noProxy, string url, bool expected) =>
        Assert.Equal(expected, Proxies("proxy.test:3128", noProxy).IsBypassed(new Uri(url)));

    [Theory]
    [InlineData("200 Connection established")]
    [InlineData("403 Forbidden")]
    public async Task Connect_ThroughAProxy_LeavesTheNameToItAndReportsItsResponse(string status)
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var dialer = new Dialer { Proxy = Proxies($"http://ann:p%40ss@{proxy.LocalEndpoint}", "") };
        Task<Socket> connecting = dialer.ConnectAsync(new DnsEndPoint("etcd.invalid", 2379), Cancellation).AsTask();
        using TcpClient accepted = await proxy.AcceptTcpClientAsync(Cancellation);
        using var request = new StreamReader(accepted.GetStream());
        string[] expected = ["CONNECT etcd.invalid:2379 HTTP/1.1", "Host: etcd.invalid:2379", "Proxy-Authorization: Basic YW5uOnBAc3M="];
        foreach (string line in expected)
            Assert.Equal(line, await request.ReadLineAsync(Cancellation));
        await accepted.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\n\r\nx"), Cancellation);
        if (status[0] != '2')
        {
            Assert.Contains(status, (await Assert.ThrowsAsync<SocketException>(() => connecting)).Message, StringComparison.Ordinal);
            return;
        }
        using Socket tunnel = await connecting;
        byte[] first = new byte[1];
        await tunnel.ReceiveAsync(first, Cancellation);
        Assert.Equal("x"u8, first);
    }

    private static EnvironmentProxy Proxies(string https, string noProxy) => new(variables: name => name switch
    {
        "https_proxy" or "ALL_PROXY" => https,
        "NO_PROXY" => noProxy,
        _ => null,
    });
}
