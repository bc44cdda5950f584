using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Etcd.Networking.Dialling;

namespace Etcd.Foundation.Tests.Dialling;

/// <summary>Servers are sockets of the test on several loopback addresses.</summary>
public sealed class DialerTests
{
    private static readonly IPAddress s_first = IPAddress.Parse("127.0.0.2"), s_second = IPAddress.Parse("127.0.0.3");

    [Fact]
    [OnlyOn(OsKind.Linux, "more than one loopback address")]
    public async Task Connect_FirstAddressSwallowsPackets_TakesTheSecondSoon()
    {
        using Socket good = Listen(s_second, 0);
        int port = PortOf(good);
        using var silent = new SilentServer(s_first, port);
        Dialer dialer = Knowing(s_first, s_second);
        long began = Stopwatch.GetTimestamp();
        using Socket connected = await dialer.ConnectAsync(new DnsEndPoint("etcd.test", port), TestContext.Current.CancellationToken);
        Assert.Equal(new IPEndPoint(s_second, port), connected.RemoteEndPoint);
        // The kernel's second attempt at the silent address would come after a whole second.
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(20));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "more than one loopback address")]
    public async Task Connect_FirstAddressRefuses_TakesTheNextAtOnce()
    {
        using Socket good = Listen(s_second, 0);
        using Socket connected = await Knowing(s_first, s_second).ConnectAsync(new DnsEndPoint("etcd.test", PortOf(good)), TestContext.Current.CancellationToken);
        Assert.Equal(new IPEndPoint(s_second, PortOf(good)), connected.RemoteEndPoint);
        Assert.Equal(30, connected.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        Assert.NotEqual(0, connected.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "more than one loopback address")]
    public async Task Connect_OneSilentOneRefusing_SaysRefused()
    {
        using Socket taken = Bind(s_second, 0); // Bound, but nobody listens.
        int port = PortOf(taken);
        using var silent = new SilentServer(s_first, port);
        Dialer dialer = new() { Resolve = (_, _) => Task.FromResult<IPAddress[]>([s_second]) };
        SocketException refused = await Assert.ThrowsAsync<SocketException>(async () => await dialer.ConnectAsync(new DnsEndPoint("etcd.test", port), TestContext.Current.CancellationToken));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
        dialer = new() { Resolve = (_, _) => Task.FromResult<IPAddress[]>([s_first]), Limit = TimeSpan.FromMilliseconds(400) };
        SocketException late = await Assert.ThrowsAsync<SocketException>(async () => await dialer.ConnectAsync(new DnsEndPoint("etcd.test", port), TestContext.Current.CancellationToken));
        Assert.Equal(SocketError.TimedOut, late.SocketErrorCode);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "more than one loopback address")]
    public async Task Connect_CallerGivesUp_IsCancelledNotTimedOut()
    {
        using Socket held = Listen(s_second, 0);
        using var silent = new SilentServer(s_first, PortOf(held));
        using var caller = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await Knowing(s_first).ConnectAsync(new DnsEndPoint("etcd.test", PortOf(held)), caller.Token));
    }

    /// <summary>RFC 8305 §4: a machine whose IPv6 is broken does not wait for all IPv6 addresses first.</summary>
    [Fact]
    public void Addresses_OfBothFamilies_TakeTurns()
    {
        string[] found = ["::1", "::2", "::3", "127.0.0.1", "127.0.0.2"];
        Assert.Equal(["::1", "127.0.0.1", "::2", "127.0.0.2", "::3"], Dialer.InTurns(found.Select(IPAddress.Parse)).Select(static address => address.ToString()));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "more than one loopback address")]
    public async Task Connect_FromALocalAddress_TakesItsFamilyOnly()
    {
        using Socket good = Listen(s_second, 0);
        Dialer dialer = new() { LocalAddress = s_first, Resolve = static (_, _) => Task.FromResult<IPAddress[]>([IPAddress.IPv6Loopback, s_second]) };
        using Socket connected = await dialer.ConnectAsync(new DnsEndPoint("etcd.test", PortOf(good)), TestContext.Current.CancellationToken);
        Assert.Equal((s_first, s_second), (((IPEndPoint)connected.LocalEndPoint!).Address, ((IPEndPoint)connected.RemoteEndPoint!).Address));
    }

    [Fact]
    public async Task Connect_UnixSocket_Connects()
    {
        string path = Path.Combine(Path.GetTempPath(), $"dialer-{Guid.NewGuid():n}");
        using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        server.Bind(new UnixDomainSocketEndPoint(path));
        server.Listen(1);
        using Socket connected = await Dialer.Default.ConnectAsync(new UnixDomainSocketEndPoint(path), TestContext.Current.CancellationToken);
        Assert.True(connected.Connected);
        File.Delete(path);
    }

    private static Dialer Knowing(params IPAddress[] addresses) => new() { Resolve = (_, _) => Task.FromResult(addresses) };

    private static Socket Bind(IPAddress address, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, port));
        return socket;
    }

    private static Socket Listen(IPAddress address, int port)
    {
        Socket socket = Bind(address, port);
        socket.Listen();
        return socket;
    }

    private static int PortOf(Socket socket) => ((IPEndPoint)socket.LocalEndPoint!).Port;

    /// <summary>Its backlog is full, so the kernel drops every further attempt, as a firewall would.</summary>
    private sealed class SilentServer : IDisposable
    {
        private readonly List<Socket> _sockets = [];

        public SilentServer(IPAddress address, int port)
        {
            Socket server = Bind(address, port);
            server.Listen(0);
            _sockets.Add(server);
            for (int i = 0; i < 3; i++)
            {
                var filler = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
                _sockets.Add(filler);
                try
                {
                    filler.Connect(address, port);
                }
                catch (SocketException)
                {
                    // Under way, or dropped already.
                }
            }
        }

        public void Dispose() => _sockets.ForEach(static socket => socket.Dispose());
    }
}
