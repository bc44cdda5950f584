using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Frames;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>Thousands of clients that send their requests at once. Each reads the start of a response, to learn whether it is served,
/// and then discards the rest or never reads it. A member may reject or disconnect them.</summary>
/// <param name="mostConnections">Open at a time; further ones are left out.</param>
internal sealed class FloodClients(string endpoint, int mostConnections) : IDisposable
{
    private const int SmallBufferBytes = 4096, MaxFrameBytes = 16 * 1024;

    private static readonly byte[] s_nowhere = new byte[1 << 20];

    private readonly List<Socket> _sockets = [];
    private readonly List<Task> _firstResponses = [];

    /// <summary>What the limit of open files allows for all floods of this process.</summary>
    public static int MostConnections { get; } = int.Parse(
        File.ReadLines("/proc/self/limits").First(static line => line.StartsWith("Max open files", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)[3],
        CultureInfo.InvariantCulture) * 9 / 10;

    public Tally Tally { get; } = new();

    /// <summary>The limit of open files has made the flood smaller.</summary>
    public bool WasCapped { get; private set; }

    /// <summary>Completes when each client so far has been served or rejected.</summary>
    public Task Responded => Task.WhenAll(_firstResponses);

    /// <summary>Opens gRPC calls and sends the request on each.</summary>
    public Task CallAsync(string path, IMessage request, Crowd crowd, CancellationToken cancellationToken)
    {
        var headers = new MemoryStream();
        headers.Write(CallHeaders(endpoint, path));
        for (int i = 0; i < crowd.HeaderFields; i++)
        {
            headers.WriteByte(0);
            WriteText(headers, $"x-{i}");
            WriteText(headers, new string('v', 100));
        }
        byte[] framed = WithGrpcPrefix(request.ToByteArray());
        byte[][] frames = [.. Enumerable.Repeat(framed, crowd.Messages).SelectMany(static message => message).Chunk(MaxFrameBytes)];
        var output = new MemoryStream();
        WriteGreeting(output, crowd.Reading == Reading.NoWindow ? 0 : int.MaxValue);
        WriteFrame(output, Settings, Ack, 0, []);
        for (int stream = 1; stream < 2 * crowd.CallsEach; stream += 2)
        {
            WriteFrame(output, Headers, EndHeaders, stream, headers.ToArray());
            foreach (byte[] frame in frames)
                WriteFrame(output, Data, frame == frames[^1] ? EndStream : (byte)0, stream, frame);
        }
        return OpenAsync(output.ToArray(), crowd, stream => IsGrpcServedAsync(stream, crowd.CallsEach), cancellationToken);
    }

    /// <summary>Sends the text of HTTP/1.1 requests on each connection.</summary>
    public Task SendAsync(string text, Crowd crowd, CancellationToken cancellationToken) =>
        OpenAsync(Encoding.Latin1.GetBytes(text), crowd, IsHttpServedAsync, cancellationToken);

    /// <summary>Closes all connections and counts those that still waited; new ones may follow.</summary>
    public Task CloseAsync()
    {
        Task responded = Responded;
        Dispose();
        return responded;
    }

    public void Dispose()
    {
        lock (_sockets)
        {
            _sockets.ForEach(static socket => socket.Dispose());
            _sockets.Clear();
            _firstResponses.Clear();
        }
    }

    private static async Task DiscardAsync(Socket socket)
    {
        while (await socket.ReceiveAsync(s_nowhere) > 0)
        {
        }
    }

    private async Task OpenAsync(byte[] bytes, Crowd crowd, Func<Stream, Task<bool>> isServedAsync, CancellationToken cancellationToken)
    {
        const int IpLevel = 0, BindAddressNoPort = 24;
        WasCapped |= _sockets.Count + crowd.Connections > mostConnections;
        for (int i = 0; i < crowd.Connections && _sockets.Count < mostConnections; i++)
        {
            // Closed by a reset, and from several addresses: one has 28,000 ports, and an orderly close keeps a port for a minute.
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { LingerState = new(true, 0) };
            lock (_sockets)
                _sockets.Add(socket);
            socket.SetRawSocketOption(IpLevel, BindAddressNoPort, BitConverter.GetBytes(1));
            socket.Bind(new IPEndPoint(new IPAddress([127, 0, 1, (byte)(1 + (i % 64))]), 0));
            if (crowd.Reading != Reading.Everything)
                socket.ReceiveBufferSize = SmallBufferBytes;
            Tally.CountTried();
            try
            {
                await socket.ConnectAsync(IPEndPoint.Parse(endpoint), cancellationToken);
                Task responded = TalkAsync(socket, bytes, crowd.Reading, isServedAsync);
                lock (_sockets)
                    _firstResponses.Add(responded);
            }
            catch (SocketException)
            {
                Tally.CountRejected();
            }
        }
    }

    private async Task TalkAsync(Socket socket, byte[] bytes, Reading reading, Func<Stream, Task<bool>> isServedAsync)
    {
        long sent = Stopwatch.GetTimestamp();
        try
        {
            using var stream = new NetworkStream(socket, ownsSocket: false);
            _ = socket.SendAsync(bytes); // If it fails, so does the read.
            if (!await isServedAsync(stream))
            {
                Tally.CountRejected();
                return;
            }
            Tally.CountServed();
            if (reading == Reading.Everything)
                _ = DiscardAsync(socket);
        }
        catch (Exception gone) when (gone is IOException or SocketException or ObjectDisposedException)
        {
            if (!socket.SafeHandle.IsClosed)
                Tally.CountRejected();
            else if (Stopwatch.GetElapsedTime(sent) >= TimeSpan.FromSeconds(1))
                Tally.CountWaiting();
        }
    }

    /// <summary>A call that fails gets one block of headers, which ends its stream; one that is served gets headers and goes on.</summary>
    private async Task<bool> IsGrpcServedAsync(Stream stream, int calls)
    {
        const byte ProtocolError = 1, FlowControlError = 3, FrameSizeError = 6, CompressionError = 9;
        byte[] header = new byte[FrameHeaderBytes];
        for (HashSet<int> failed = []; failed.Count < calls;)
        {
            await stream.ReadExactlyAsync(header);
            if (header[3] == Headers && (header[4] & EndStream) == 0)
                return true;
            byte[] payload = new byte[(header[0] << 16) | (header[1] << 8) | header[2]];
            if (payload.Length > 0)
                await stream.ReadExactlyAsync(payload);
            if (header[3] is Headers or Reset)
                failed.Add(BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)));
            if (header[3] != GoAway)
                continue;
            if (payload[7] is ProtocolError or FlowControlError or FrameSizeError or CompressionError)
                Tally.Mistake = $"HTTP/2 error {payload[7]} {Encoding.ASCII.GetString(payload.AsSpan(8))}";
            break;
        }
        return false;
    }

    private async Task<bool> IsHttpServedAsync(Stream stream)
    {
        byte[] start = new byte["HTTP/1.1 200".Length];
        await stream.ReadExactlyAsync(start);
        string status = Encoding.ASCII.GetString(start.AsSpan(^3));
        if (status is ['3' or '4', ..] and not ("408" or "429"))
            Tally.Mistake = $"HTTP status {status}";
        return status is ['1' or '2', ..];
    }
}

/// <summary>What a client does after the start of its first response.</summary>
internal enum Reading
{
    Everything,
    Nothing,

    /// <summary>Its HTTP/2 window is closed, so not even the kernel takes responses.</summary>
    NoWindow,
}

/// <param name="CallsEach">gRPC calls on each connection.</param>
/// <param name="Messages">How often each call sends the request.</param>
/// <param name="HeaderFields">Of a hundred bytes each, beside the usual ones.</param>
internal sealed record Crowd(int Connections, Reading Reading, int CallsEach = 1, int Messages = 1, int HeaderFields = 0);
