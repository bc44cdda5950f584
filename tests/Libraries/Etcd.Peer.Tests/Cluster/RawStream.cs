using System.Net.Sockets;
using System.Text;
using Etcd.Peer.Wire;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>A stream that somebody opened by hand: reads only when it is told to.</summary>
internal sealed class RawStream : IDisposable
{
    private readonly TcpClient _client;
    private readonly NetworkStream _stream;

    private RawStream(TcpClient client) => (_client, _stream) = (client, client.GetStream());

    /// <summary>The answer's head.</summary>
    public string Head { get; private set; } = "";

    /// <param name="from">Id of the member that opens the stream.</param>
    public static async Task<RawStream> OpenAsync(TestNode node, StreamKind kind, ulong from, int receiveBufferBytes = 0)
    {
        int Established() => node.Log.Count("established TCP streaming connection with remote peer", "stream-writer-type", $"remote-peer-id={from:x} ");
        int before = Established();
        var client = new TcpClient { NoDelay = true };
        if (receiveBufferBytes > 0)
            client.ReceiveBufferSize = receiveBufferBytes;
        await client.ConnectAsync("127.0.0.1", node.Port);
        var raw = new RawStream(client);
        await raw._stream.WriteAsync(Encoding.ASCII.GetBytes(
            $"GET {StreamKinds.Path(kind)}/{from:x} HTTP/1.1\r\nHost: x\r\nX-Server-From: {from:x}\r\nX-Server-Version: 3.5.30\r\n"
            + $"X-Min-Cluster-Version: 3.0.0\r\nX-Etcd-Cluster-ID: {TestNode.ClusterId:x}\r\nX-Raft-To: {node.Member.MemberId:x}\r\n\r\n"));
        var head = new StringBuilder();
        byte[] one = new byte[1];
        while (!head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal) && await raw._stream.ReadAsync(one) == 1)
            head.Append((char)one[0]);
        raw.Head = head.ToString();
        // The head leaves before the stream is in place. Until then messages are dropped, and a second stream could overtake it.
        await Wait.UntilAsync(() => Established() > before);
        return raw;
    }

    /// <summary>Reads up to that many bytes; fewer only at the end.</summary>
    public async Task<byte[]> ReadAsync(int bytes)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        byte[] buffer = new byte[bytes];
        int read = await _stream.ReadAtLeastAsync(buffer, bytes, throwOnEndOfStream: false, limit.Token);
        return buffer[..read];
    }

    /// <summary>Reads until the other side closes, and forgets what it read.</summary>
    public async Task<long> DrainAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        byte[] buffer = new byte[64 * 1024];
        long total = 0;
        try
        {
            while (await _stream.ReadAsync(buffer, limit.Token) is var read and > 0)
                total += read;
        }
        catch (IOException)
        {
            // Reset instead of closed.
        }
        return total;
    }

    public void Dispose()
    {
        _stream.Dispose();
        _client.Dispose();
    }
}
