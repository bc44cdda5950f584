using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Frames;

namespace Etcd.Benchmarks.Load;

/// <summary>One HTTP/2 connection with many streaming calls that only counts the responses.</summary>
/// <remarks>A full client would need several times the server's CPU to decode what it gets, and both share the machine. Windows are
/// opened so wide at the start that they never have to be opened again. The server's windows are not looked at: less than 48 KB may be
/// unanswered at a time.</remarks>
internal sealed class StreamConnection(int bufferBytes) : IDisposable
{
    private const int GrpcPrefixBytes = 5;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _buffer = new byte[bufferBytes];
    private readonly Dictionary<int, MessageCounter> _counters = [];

    /// <summary>Connects and opens the calls.</summary>
    public async Task OpenAsync(string endpoint, string path, int calls)
    {
        int colon = endpoint.LastIndexOf(':');
        await _socket.ConnectAsync(endpoint[..colon], int.Parse(endpoint.AsSpan(colon + 1), System.Globalization.CultureInfo.InvariantCulture));
        var output = new MemoryStream();
        WriteGreeting(output);
        byte[] headers = CallHeaders(endpoint, path);
        for (int i = 0; i < calls; i++)
        {
            int stream = (2 * i) + 1;
            _counters[stream] = new MessageCounter();
            WriteFrame(output, Headers, EndHeaders, stream, headers);
        }
        await _socket.SendAsync(output.ToArray());
    }

    /// <summary>Sends each of the requests on each of the calls.</summary>
    public async Task SendAsync(IEnumerable<IMessage> requests)
    {
        var output = new MemoryStream();
        foreach (byte[] request in requests.Select(static request => request.ToByteArray()))
        {
            foreach (int stream in _counters.Keys)
                WriteFrame(output, Data, 0, stream, WithGrpcPrefix(request));
        }
        await _socket.SendAsync(output.ToArray());
    }

    /// <summary>Reads until the connection is closed and reports how many responses each read brought.</summary>
    /// <exception cref="IOException">The server ended a call.</exception>
    public async Task ReadAsync(Action<int> arrived)
    {
        int filled = 0;
        while (true)
        {
            int read = await _socket.ReceiveAsync(_buffer.AsMemory(filled));
            if (read == 0)
                return;
            filled += read;
            int used = 0, messages = 0;
            while (filled - used >= FrameHeaderBytes && filled - used >= FrameHeaderBytes + PayloadBytes(used))
            {
                messages += Take(_buffer.AsSpan(used, FrameHeaderBytes), _buffer.AsSpan(used + FrameHeaderBytes, PayloadBytes(used)));
                used += FrameHeaderBytes + PayloadBytes(used);
            }
            _buffer.AsSpan(used, filled - used).CopyTo(_buffer);
            filled -= used;
            if (messages > 0)
                arrived(messages);
        }
    }

    public void Dispose() => _socket.Dispose();

    private int PayloadBytes(int at) => (_buffer[at] << 16) | (_buffer[at + 1] << 8) | _buffer[at + 2];

    /// <returns>Responses that this frame completes.</returns>
    private int Take(ReadOnlySpan<byte> header, ReadOnlySpan<byte> payload)
    {
        byte type = header[3], flags = header[4];
        switch (type)
        {
            case Data:
                return _counters[BinaryPrimitives.ReadInt32BigEndian(header[5..])].Take(payload);
            case Headers when (flags & EndStream) != 0:
            case Reset or GoAway:
                throw new IOException("the server ended a call");
            case Settings or Ping when (flags & Ack) == 0:
                var output = new MemoryStream();
                WriteFrame(output, type, Ack, 0, type == Ping ? payload : []);
                _socket.Send(output.ToArray());
                return 0;
            default:
                return 0;
        }
    }

    /// <summary>Counts the gRPC messages of one call, wherever frames cut them.</summary>
    private sealed class MessageCounter
    {
        private readonly byte[] _prefix = new byte[GrpcPrefixBytes];
        private int _prefixFilled;
        private long _bodyLeft;

        public int Take(ReadOnlySpan<byte> bytes)
        {
            int messages = 0;
            while (!bytes.IsEmpty)
            {
                if (_prefixFilled < GrpcPrefixBytes)
                {
                    int taken = Math.Min(GrpcPrefixBytes - _prefixFilled, bytes.Length);
                    bytes[..taken].CopyTo(_prefix.AsSpan(_prefixFilled));
                    bytes = bytes[taken..];
                    _prefixFilled += taken;
                    if (_prefixFilled < GrpcPrefixBytes)
                        break;
                    _bodyLeft = BinaryPrimitives.ReadUInt32BigEndian(_prefix.AsSpan(1));
                }
                int body = (int)Math.Min(_bodyLeft, bytes.Length);
                bytes = bytes[body..];
                _bodyLeft -= body;
                if (_bodyLeft > 0)
                    break;
                messages++;
                _prefixFilled = 0;
            }
            return messages;
        }
    }
}
