using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Peer.Tests.Cluster;
using Etcd.Protocol.Raft;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Serving;

/// <summary>Whatever comes to the peer port or from a peer's port, members that speak properly notice nothing of it.</summary>
public sealed class HostileBytesTests : IAsyncLifetime
{
    private TestNode[] _nodes = [];

    public async ValueTask InitializeAsync()
    {
        _nodes = await TestNode.StartClusterAsync(2);
        await _nodes[0].WaitForStreamsAsync(_nodes[1]);
    }

    public async ValueTask DisposeAsync() => await TestNode.StopAllAsync(_nodes);

    [Fact]
    public async Task Port_RandomBytes_HarmNobody()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            byte[] bytes = new byte[random.Next(300)];
            random.NextBytes(bytes);
            string[] starts = ["", "GET /raft/stream/msgapp/2 HTTP/1.1\r\n", "POST /raft HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "\x16\x03\x01"];
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, _nodes[0].Port);
            await client.GetStream().WriteAsync((byte[])[.. Encoding.Latin1.GetBytes(starts[seed % starts.Length]), .. bytes]);
        }
        await AssertHealthyAsync();
    }

    [Fact]
    public async Task Endpoints_RandomBodies_AreAnsweredWithARefusal()
    {
        using var client = new HttpClient();
        string[] paths = ["/raft", "/raft/snapshot", "/raft/snapshot/part", "/raft/snapshot/message",
            "/leases", "/leases/internal", "/members/promote/1", "/members/hashkv"];
        for (int seed = 0; seed < 600; seed++)
        {
            var random = new Random(seed);
            byte[] body = new byte[random.Next(100)];
            random.NextBytes(body);
            string path = paths[seed % paths.Length];
            using var request = new HttpRequestMessage(path == "/members/hashkv" ? HttpMethod.Get : HttpMethod.Post, _nodes[0].Url + path) { Content = new ByteArrayContent(body) };
            request.Headers.Add("X-Server-Version", "3.5.30");
            request.Headers.Add("X-Min-Cluster-Version", "3.0.0");
            request.Headers.Add("X-Etcd-Cluster-ID", "c1");
            request.Headers.Add("X-Server-From", $"{seed + 100:x}");
            request.Headers.TryAddWithoutValidation("X-PeerURLs", seed % 2 == 0 ? "http://127.0.0.1:1" : "\u0001,,http:///%%%");
            using HttpResponseMessage response = await client.SendAsync(request);
            Assert.InRange((int)response.StatusCode, 200, 500);
        }
        Assert.Equal(0, _nodes[0].Log.Count("a request of a peer failed"));
        // Everybody who knows the cluster id may announce himself, but not without end.
        Assert.InRange(_nodes[0].Log.Count("added new remote peer"), 1, 32);
        await AssertHealthyAsync();
    }

    [Fact]
    public async Task Streams_FromAPeerThatSendsRubbish_AreDroppedAndDialledAgain()
    {
        using var rubbish = new TcpListener(IPAddress.Loopback, 0);
        rubbish.Start();
        using var stopping = new CancellationTokenSource();
        Task serving = ServeRubbishAsync(rubbish, stopping.Token);
        _nodes[0].Network.AddPeer(66, [$"http://127.0.0.1:{((IPEndPoint)rubbish.LocalEndpoint).Port}"]);
        await Wait.UntilAsync(() => _nodes[0].Log.Count("lost TCP streaming connection with remote peer", "remote-peer-id=42") >= 20);
        Assert.Equal(0, _nodes[0].Log.Count("stream reader failed"));
        Assert.DoesNotContain(_nodes[0].Member.Received, static message => message.Type is MessageType.Hup or MessageType.Snap or > MessageType.ForgetLeader);
        await AssertHealthyAsync();
        await stopping.CancelAsync();
        await serving;
    }

    [Theory]
    [InlineData("403 Forbidden")]
    [InlineData("410 Gone")]
    public async Task Streams_ThatAProxyRejects_AreNoRemoval(string status)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        _nodes[0].Network.AddPeer(66, [$"http://127.0.0.1:{((IPEndPoint)proxy.LocalEndpoint).Port}"]);
        byte[] response = Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nConnection: close\r\n\r\naccess denied");
        for (int attempt = 0; attempt < 10 && _nodes[0].Member.ToldRemoved.IsEmpty; attempt++)
        {
            using Socket caller = await proxy.AcceptSocketAsync(token);
            if (await caller.ReceiveAsync(new byte[4096], token) > 0)
                await caller.SendAsync(response, token);
        }
        Assert.Empty(_nodes[0].Member.ToldRemoved);
    }

    private async Task AssertHealthyAsync()
    {
        _nodes[1].Network.Send(new Message { Type = MessageType.Heartbeat, From = 2, To = 1, Term = 12345 });
        _nodes[0].Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 12345 });
        await Wait.UntilAsync(() => _nodes.All(static node => node.Member.Received.Any(static message => message.Term == 12345)));
    }

    private static async Task ServeRubbishAsync(TcpListener listener, CancellationToken stopping)
    {
        for (int seed = 0; ; seed++)
        {
            try
            {
                using TcpClient client = await listener.AcceptTcpClientAsync(stopping);
                var random = new Random(seed);
                byte[] request = new byte[4096];
                _ = await client.GetStream().ReadAsync(request, stopping);
                byte[] body = new byte[random.Next(200)];
                random.NextBytes(body);
                if (seed % 3 == 0 && body.Length > 16)
                    "\0\0\0\0\0\0\0\b\b\a"u8.CopyTo(body); // A frame of eight bytes that begins as a snapshot.
                string head = seed % 5 == 0 ? "" : "HTTP/1.1 200 OK\r\nX-Server-Version: 3.5.30\r\nConnection: close\r\n\r\n";
                await client.GetStream().WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. body], stopping);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (IOException)
            {
                // The member has seen enough.
            }
        }
    }
}
