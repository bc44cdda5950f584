using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Http.Tests.Support;
using Etcd.TestKit;

namespace Etcd.Http.Tests.Connections;

/// <summary>What every listener of the house does before it looks at a request.</summary>
public sealed class ListenerTests
{
    private static readonly TimeSpan s_never = TimeSpan.FromDays(1);

    [Fact]
    public async Task Connection_ThatBeginsWithTls_IsRefusedAtOnce()
    {
        await using TestHost server = await TestHost.StartAsync(limits: new HttpLimits { HeaderTimeout = s_never });
        using Socket client = await ConnectAsync(server.EndPoint);
        await client.SendAsync((byte[])[0x16, 3, 1, 0, 200, 1]); // The beginning of a ClientHello, without a line end.
        string answer = await ReadToEndAsync(client).WaitAsync(Wait.Limit);
        Assert.StartsWith("HTTP/1.1 400 Bad Request\r\n", answer);
        Assert.EndsWith("\r\n\r\nThis port speaks clear text: write http://, not https", answer);
    }

    /// <summary>A client whose machine vanished says nothing any more: only the kernel can find out.</summary>
    [Fact]
    [OnlyOn(OsKind.Linux, "/proc/net/tcp")]
    public async Task AcceptedConnection_HasAKeepAliveTimerOf30Seconds()
    {
        await using TestHost server = await TestHost.StartAsync();
        using Socket client = await ConnectAsync(server.EndPoint);
        await client.SendAsync("GET / HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        await client.ReceiveAsync(new byte[1]);
        string ends = $"{server.EndPoint.Port:X4} 0100007F:{((IPEndPoint)client.LocalEndPoint!).Port:X4}";
        // While other connections come and go, a line of the table may be missing or appear twice. And until the response is
        // acknowledged, it shows the timer of retransmissions.
        string[] timer = [""];
        await Wait.UntilAsync(() =>
        {
            // … state, queues, "timer:time left in 1/100 s"; timer 2 is keep-alive.
            if (File.ReadLines("/proc/net/tcp").FirstOrDefault(line => line.Contains(ends, StringComparison.Ordinal)) is { } line)
                timer = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[5].Split(':');
            return timer[0] == "02";
        });
        Assert.InRange(int.Parse(timer[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture), 1, 3100);
    }

    [Fact]
    public async Task Monitoring_WhileClientsAreRefused_IsAnswered()
    {
        await using var server = new TestHost(new HttpHost(WithRoomFor(connections: 0), sockets: null, Logger.None));
        var role = new HttpRole(static _ => Task.CompletedTask);
        server.Host.Listen(new IPEndPoint(IPAddress.Loopback, 0), role);
        server.Host.Listen(new IPEndPoint(IPAddress.Loopback, 0), role with { IsForMonitoring = true });
        await server.Host.StartAsync(CancellationToken.None);

        using Socket client = await ConnectAsync(server.EndPoint), probe = await ConnectAsync((IPEndPoint)server.Host.EndPoints.Last());

        Assert.Equal("", await ReadToEndAsync(client).WaitAsync(Wait.Limit));
        Assert.StartsWith("HTTP/1.1 200", await AskAsync(probe));
    }

    [Fact]
    public async Task Monitoring_WhileClientsAreEvicted_IsAnswered()
    {
        var memory = new MemoryAccountant(Heaps.WithBacklog(1 << 20));
        TaskCompletionSource begun = new(), evicted = new();
        MemoryHolder[] earlier = [.. Enumerable.Range(0, 100).Select(_ => new MemoryHolder(memory, () => evicted.TrySetResult()))];
        await using var server = new TestHost(new HttpHost(new HttpLimits { Memory = memory }, sockets: null, Logger.None));
        var role = new HttpRole(_ => begun.TrySetResult() ? evicted.Task : Task.CompletedTask) { IsForMonitoring = true };
        server.Host.Listen(new IPEndPoint(IPAddress.Loopback, 0), role);
        await server.Host.StartAsync(CancellationToken.None);
        using Socket probe = await ConnectAsync(server.EndPoint);
        // Its handler leaves the body unread, so the connection holds memory.
        await probe.SendAsync("POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 1\r\n\r\nx"u8.ToArray());
        await begun.Task.WaitAsync(Wait.Limit);

        foreach (MemoryHolder client in earlier)
            client.Add(20_000);
        await evicted.Task.WaitAsync(Wait.Limit);
        foreach (MemoryHolder client in earlier)
            client.Dispose();

        Assert.StartsWith("HTTP/1.1 200", await ReadToEndAsync(probe).WaitAsync(Wait.Limit));
    }

    [Fact]
    public async Task Http2Requests_WithoutMemory_AreServedOneAtATime()
    {
        TaskCompletionSource begun = new(), goOn = new();
        var limits = new HttpLimits();
        await using TestHost server = await TestHost.StartAsync(_ => begun.TrySetResult() ? goOn.Task : Task.CompletedTask, limits);
        Task<string> first = server.Client.GetStringAsync("/");
        await begun.Task;
        limits.Memory.LeaveSessions(SessionKind.Call, 0);
        await Assert.ThrowsAsync<HttpRequestException>(() => server.Client.GetStringAsync("/"));
        goOn.SetResult();
        await first;
        Assert.Equal("", await server.Client.GetStringAsync("/"));
    }

    [Fact]
    public async Task Clients_BeyondTheLimit_AreRefusedUntilOneLeaves_AndTheLogSaysItOnce()
    {
        var lines = new MemoryStream();
        await using TestHost server = await TestHost.StartAsync(limits: WithRoomFor(connections: 2), log: new Logger(new ZapSink([lines], console: false), LogLevel.Info, TimeProvider.System));
        using Socket first = await ConnectAsync(server.EndPoint), second = await ConnectAsync(server.EndPoint);
        Assert.StartsWith("HTTP/1.1 200", await AskAsync(first));
        Assert.StartsWith("HTTP/1.1 200", await AskAsync(second));
        for (int i = 0; i < 3; i++)
        {
            using Socket refused = await ConnectAsync(server.EndPoint);
            Assert.Equal("", await ReadToEndAsync(refused).WaitAsync(Wait.Limit));
        }
        Assert.Single(Encoding.UTF8.GetString(lines.ToArray()).Split('\n'), static line => line.Contains("too many clients are connected", StringComparison.Ordinal));
        first.Close();
        string answer = "";
        await Wait.UntilAsync(async () =>
        {
            using Socket next = await ConnectAsync(server.EndPoint);
            return (answer = await AskAsync(next)).Length > 0;
        });
        Assert.StartsWith("HTTP/1.1 200", answer);
    }

    [Theory]
    [InlineData("\u0016\u0003\u0001\0\u00c8\u0001", "the client speaks TLS to a clear-text port")]
    [InlineData("PRI * HT", "it did not begin a request within 0.3 s")]
    [InlineData("GET / HTTP/1.1\r\nno colon\r\n\r\n", "Invalid request header")]
    public async Task Connection_ThatTheServerCloses_HasOneLineWithAddressAndReason(string sent, string reason)
    {
        var lines = new LogLines();
        await using TestHost server = await TestHost.StartAsync(
            limits: new HttpLimits { HeaderTimeout = TimeSpan.FromSeconds(0.3) }, log: new Logger(lines, LogLevel.Debug, TimeProvider.System));
        using Socket client = await ConnectAsync(server.EndPoint);
        await client.SendAsync(Encoding.Latin1.GetBytes(sent));
        await ReadToEndAsync(client).WaitAsync(Wait.Limit);
        Assert.StartsWith(
            $"closed a connection remote-addr={client.LocalEndPoint} reason={reason}", Assert.Single(lines.All, static line => line.StartsWith("closed ", StringComparison.Ordinal)));
    }

    private static HttpLimits WithRoomFor(int connections) => new()
    {
        HeaderTimeout = s_never,
        Memory = new MemoryAccountant().LeaveSessions(SessionKind.Connection, connections * ClientConnection.Bytes),
    };

    private static async Task<Socket> ConnectAsync(IPEndPoint server)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server);
        return socket;
    }

    private static async Task<string> AskAsync(Socket socket)
    {
        byte[] answer = new byte[4096];
        try
        {
            await socket.SendAsync("GET / HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
            return Encoding.ASCII.GetString(answer, 0, await socket.ReceiveAsync(answer));
        }
        catch (SocketException)
        {
            return ""; // Refused.
        }
    }

    private static async Task<string> ReadToEndAsync(Socket socket)
    {
        var text = new StringBuilder();
        byte[] part = new byte[1024];
        while (await socket.ReceiveAsync(part) is > 0 and var bytes)
            text.Append(Encoding.ASCII.GetString(part, 0, bytes));
        return text.ToString();
    }
}
