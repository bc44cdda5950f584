using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Http.Tests.Support;
using Etcd.TestKit.Fakes;
using Microsoft.AspNetCore.Connections.Features;

namespace Etcd.Http.Tests.Connections;

public sealed class DrainTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);
    private static readonly HttpRole s_role = new(static _ => Task.CompletedTask);
    private static readonly IPEndPoint s_anyPort = new(IPAddress.Loopback, 0);

    [Fact]
    public async Task Drain_ClosesTheClientsListener_AndEachConnectionAfterItsNextResponse()
    {
        await using var server = new TestHost(new HttpHost(new HttpLimits(), sockets: null, Logger.None));
        server.Host.Listen(s_anyPort, s_role);
        server.Host.Listen(s_anyPort, s_role with { IsForMonitoring = true });
        await server.Host.StartAsync(CancellationToken.None);
        using TcpClient early = new(), late = new(), probe = new();
        await early.ConnectAsync(server.EndPoint);
        using RawHttp2 witness = await RawHttp2.ConnectAsync(server.EndPoint);

        Task draining = server.Host.DrainAsync(s_limit);

        Assert.NotNull(await witness.ReceiveUntilAsync(RawHttp2.GoAway));
        await Assert.ThrowsAsync<SocketException>(() => late.ConnectAsync(server.EndPoint));
        await probe.ConnectAsync((IPEndPoint)server.Host.EndPoints.Last());
        await early.Client.SendAsync("GET / HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        using var response = new StreamReader(early.GetStream());
        Assert.Matches("(?s)^HTTP/1.1 200 .*Connection: close", await response.ReadToEndAsync().WaitAsync(s_limit));
        await draining;
    }

    /// <summary>A rotation of the CAs asks single clients to reconnect.</summary>
    [Fact]
    public async Task RequestClose_OfOneConnection_SendsItAGoAway()
    {
        await using var server = new TestHost(new HttpHost(new HttpLimits(), sockets: null, Logger.None));
        server.Host.Listen(s_anyPort, s_role, secure: static listener => listener.Use(static next => connection =>
        {
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()!.RequestClose();
            return next(connection);
        }));
        await server.Host.StartAsync(CancellationToken.None);

        using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);

        Assert.NotNull(await client.ReceiveUntilAsync(RawHttp2.GoAway).WaitAsync(s_limit));
    }
}
