using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Proxy.Gateway;
using Etcd.TestKit;

namespace Etcd.Proxy.Tests.Gateway;

/// <summary>A gateway on loopback in front of servers that say who they are and repeat what they hear.</summary>
public sealed class TcpGatewayTests
{
    private static readonly TimeSpan s_never = TimeSpan.FromHours(1);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Bytes_GoBothWays_AndWhoHasSaidAllStillHears()
    {
        using var server = new Echo('a');
        await using TcpGateway gateway = Start(s_never, server.Port);
        using TcpClient client = await ConnectAsync(gateway);
        NetworkStream stream = client.GetStream();
        byte[] sent = new byte[3_000_000];
        Random.Shared.NextBytes(sent);
        Task writing = Task.Run(
            async () =>
            {
                await stream.WriteAsync(sent, Cancellation);
                client.Client.Shutdown(SocketShutdown.Send);
            },
            Cancellation);
        var heard = new MemoryStream();
        await stream.CopyToAsync(heard, Cancellation);
        await writing;
        Assert.Equal([(byte)'a', .. sent], heard.ToArray());
    }

    [Fact]
    public async Task Servers_DieAndReturn_ClientsFindWhoIsThere()
    {
        int deadPort = Ports.Next();
        using var living = new Echo('b');
        await using TcpGateway gateway = Start(s_never, deadPort, living.Port);
        for (int i = 0; i < 4; i++)
            Assert.Equal('b', await GreetingAsync(gateway));

        living.Dispose();
        Assert.Null(await GreetingAsync(gateway)); // Nobody is left: the client is let go.
        using var returned = new Echo('c', deadPort);
        Assert.Equal('c', await GreetingAsync(gateway)); // At once, although the next look at failed endpoints is an hour away.
    }

    [Fact]
    public async Task Failed_AnswersAgain_GetsClientsAfterTheRetryDelay()
    {
        int port = Ports.Next();
        using var other = new Echo('o');
        await using TcpGateway gateway = Start(TimeSpan.FromMilliseconds(20), port, other.Port);
        Assert.Equal('o', await GreetingAsync(gateway));
        using var returned = new Echo('r', port);
        await Wait.UntilAsync(async () => await GreetingAsync(gateway) == 'r');
    }

    [Fact]
    public async Task ServerBreaksOff_TheClientHearsOfIt()
    {
        using var server = new Echo('a');
        await using TcpGateway gateway = Start(s_never, server.Port);
        using TcpClient client = await ConnectAsync(gateway);
        Assert.Equal('a', client.GetStream().ReadByte());
        server.Dispose();
        Assert.Equal(0, await ReadOrZeroAsync(client));
    }

    [Fact]
    public async Task Dispose_OpenConnections_AreCutOff()
    {
        using var server = new Echo('a');
        TcpGateway gateway = Start(s_never, server.Port);
        using TcpClient client = await ConnectAsync(gateway);
        Assert.Equal('a', client.GetStream().ReadByte());
        await gateway.DisposeAsync();
        Assert.Equal(0, await ReadOrZeroAsync(client));
    }

    private static TcpGateway Start(TimeSpan retryDelay, params int[] ports) =>
        TcpGateway.Start(new IPEndPoint(IPAddress.Loopback, 0), [.. ports.Select(static port => new GatewayEndpoint(new HostPort("127.0.0.1", (ushort)port)))], retryDelay, Logger.None);

    private static async Task<TcpClient> ConnectAsync(TcpGateway gateway)
    {
        var client = new TcpClient();
        await client.ConnectAsync(gateway.EndPoint, Cancellation);
        return client;
    }

    /// <returns>The first letter the server says; null if the gateway hangs up.</returns>
    private static async Task<char?> GreetingAsync(TcpGateway gateway)
    {
        using TcpClient client = await ConnectAsync(gateway);
        byte[] letter = new byte[1];
        return await ReadOrZeroAsync(client, letter) == 0 ? null : (char)letter[0];
    }

    private static async Task<int> ReadOrZeroAsync(TcpClient client, byte[]? buffer = null)
    {
        try
        {
            return await client.GetStream().ReadAsync(buffer ?? new byte[1], Cancellation);
        }
        catch (IOException)
        {
            return 0; // Reset instead of closed.
        }
    }

    private sealed class Echo : IDisposable
    {
        private readonly TcpListener _listener;
        private readonly List<TcpClient> _clients = [];

        public Echo(char name, int port = 0)
        {
            _listener = new TcpListener(IPAddress.Loopback, port);
            _listener.Start();
            _ = ServeAsync(name);
        }

        public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        public void Dispose()
        {
            _listener.Dispose();
            lock (_clients)
                _clients.ForEach(static client => client.Dispose());
        }

        private async Task ServeAsync(char name)
        {
            while (true)
            {
                TcpClient client = await _listener.AcceptTcpClientAsync();
                lock (_clients)
                    _clients.Add(client);
                _ = RepeatAsync(client, name);
            }
        }

        private static async Task RepeatAsync(TcpClient client, char name)
        {
            NetworkStream stream = client.GetStream();
            stream.WriteByte((byte)name);
            await stream.CopyToAsync(stream);
            client.Client.Shutdown(SocketShutdown.Send);
        }
    }
}
