using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Frames;

namespace Etcd.Benchmarks.Load;

/// <summary>Thousands of clients that send their requests at once, and throw the answers away or never read them. A server may refuse them or cut
/// them off.</summary>
internal sealed class FloodClients(string endpoint) : IDisposable
{
    private const int SmallBufferBytes = 4096, MaxFrameBytes = 16 * 1024;

    private static readonly byte[] s_nowhere = new byte[1 << 20];

    private readonly List<Socket> _sockets = [];

    /// <summary>Opens gRPC calls and sends a message on each, <paramref name="times"/> times.</summary>
    /// <param name="headerFields">Of a hundred bytes each, beside the usual ones.</param>
    /// <param name="windowBytes">Of each call. With none, not even the kernel takes its answers.</param>
    public Task CallAsync(string path, IMessage request, int connections, int callsEach, bool reads, int times = 1, int headerFields = 0, int windowBytes = int.MaxValue)
    {
        var headers = new MemoryStream();
        headers.Write(CallHeaders(endpoint, path));
        for (int i = 0; i < headerFields; i++)
        {
            headers.WriteByte(0);
            WriteText(headers, $"x-{i}");
            WriteText(headers, new string('v', 100));
        }
        byte[][] frames = [.. Enumerable.Repeat(WithGrpcPrefix(request.ToByteArray()), times).SelectMany(static message => message).Chunk(MaxFrameBytes)];
        var output = new MemoryStream();
        WriteGreeting(output, windowBytes);
        WriteFrame(output, Settings, Ack, 0, []);
        for (int stream = 1; stream < 2 * callsEach; stream += 2)
        {
            WriteFrame(output, Headers, EndHeaders, stream, headers.ToArray());
            foreach (byte[] frame in frames)
                WriteFrame(output, Data, frame == frames[^1] ? EndStream : (byte)0, stream, frame);
        }
        return OpenAsync(output.ToArray(), connections, reads);
    }

    /// <summary>Sends the text of an HTTP/1.1 request on each connection.</summary>
    public Task SendAsync(string text, int connections, bool reads) => OpenAsync(Encoding.Latin1.GetBytes(text), connections, reads);

    public void Dispose() => _sockets.ForEach(static socket => socket.Dispose());

    private static async Task TalkAsync(Socket socket, byte[] bytes, bool reads)
    {
        try
        {
            await socket.SendAsync(bytes);
            while (reads && await socket.ReceiveAsync(s_nowhere) > 0)
            {
            }
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // The server has cut it off, or the flood is over.
        }
    }

    private async Task OpenAsync(byte[] bytes, int connections, bool reads)
    {
        for (int i = 0; i < connections; i++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(socket);
            if (!reads)
                socket.ReceiveBufferSize = SmallBufferBytes;
            try
            {
                await socket.ConnectAsync(IPEndPoint.Parse(endpoint));
                _ = TalkAsync(socket, bytes, reads);
            }
            catch (SocketException refused) when (refused.SocketErrorCode == SocketError.ConnectionReset)
            {
                // The server has too many.
            }
        }
    }
}
