using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Frames;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>Calls of one gRPC method on a blocking socket, without a thread of its own.</summary>
internal sealed class BlockingConnection : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private const int PrefixBytes = 5;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly Stream _stream;
    private readonly byte[] _input = new byte[64 * 1024];
    private readonly byte[] _body = new byte[4096];
    private readonly MemoryStream _output = new();
    private readonly Dictionary<int, Call> _calls = [];
    private readonly Queue<(int Stream, byte[] Body)> _waitingForWindow = new();
    private readonly RepeatedHeaders _headers;
    private readonly MessageHandler _received;
    private readonly bool _streaming;
    private int _filled, _nextStream = 1;
    private long _sendWindow = 65_535;

    /// <summary>With <paramref name="streaming"/>, calls stay open after their request, as a watch does.</summary>
    public BlockingConnection(string endpoint, string method, MessageHandler received, bool streaming = false)
    {
        (_headers, _received, _streaming) = (new RepeatedHeaders(method, null), received, streaming);
        _socket.ReceiveTimeout = (int)Patience.TotalMilliseconds;
        var target = IPEndPoint.Parse(endpoint);
        _socket.Connect(target);
        _stream = ClientTls.Secure(new NetworkStream(_socket, ownsSocket: true), target.Address.ToString());
        WriteGreeting(_output);
        Flush();
        // The server's settings, and the session tickets before them. Tickets alone would wake a poll, and then block the read.
        Receive();
    }

    /// <summary>Gets each response, with the time that <see cref="Start"/> was given for its call.</summary>
    public delegate void MessageHandler(ReadOnlySpan<byte> message, long since);

    public int Descriptor => (int)_socket.Handle;

    /// <summary>The request goes out with the next <see cref="Flush"/>, or when the server's window has room for it.</summary>
    public void Start(IMessage request, long since)
    {
        Span<byte> body = _body.AsSpan(0, PrefixBytes + request.CalculateSize());
        BinaryPrimitives.WriteInt32BigEndian(body[1..], body.Length - PrefixBytes);
        request.WriteTo(body[PrefixBytes..]);
        _calls[_nextStream] = new Call(since);
        if (_waitingForWindow.Count == 0 && body.Length <= _sendWindow)
            Write(_nextStream, body);
        else
            _waitingForWindow.Enqueue((_nextStream, body.ToArray()));
        _nextStream += 2;
    }

    public void Flush()
    {
        if (_output.Length > 0)
            _stream.Write(_output.GetBuffer().AsSpan(0, (int)_output.Length));
        _output.SetLength(0);
    }

    /// <summary>Waits for input, hands on its messages, and sends what they lead to.</summary>
    /// <exception cref="IOException">The server rejected a call or closed the connection.</exception>
    public void Receive()
    {
        int read = _stream.Read(_input.AsSpan(_filled));
        if (read == 0)
            throw new IOException("the server closed the connection");
        Span<byte> rest = _input.AsSpan(0, _filled + read);
        while (rest.Length >= FrameHeaderBytes)
        {
            int frameBytes = FrameHeaderBytes + (int)(BinaryPrimitives.ReadUInt32BigEndian(rest) >> 8);
            if (rest.Length < frameBytes)
                break;
            Take(rest[3], rest[4], BinaryPrimitives.ReadInt32BigEndian(rest[5..]), rest[FrameHeaderBytes..frameBytes]);
            rest = rest[frameBytes..];
        }
        rest.CopyTo(_input);
        _filled = rest.Length;
        Flush();
    }

    public void Dispose() => _stream.Dispose();

    private void Write(int stream, ReadOnlySpan<byte> body)
    {
        WriteFrame(_output, Headers, EndHeaders, stream, _headers.Next());
        WriteFrame(_output, Data, _streaming ? (byte)0 : EndStream, stream, body);
        _sendWindow -= body.Length;
    }

    private void Take(byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case Data:
                TakeData(_calls[stream], payload);
                break;
            case Headers when (flags & EndStream) != 0:
                // A unary call that fails has no message, so its trailers need not be decoded.
                if (_streaming || !_calls.Remove(stream, out Call? call) || !call.HasResponse)
                    throw new IOException("the server rejected a request");
                break;
            case WindowUpdate when stream == 0:
                _sendWindow += BinaryPrimitives.ReadInt32BigEndian(payload);
                while (_waitingForWindow.TryPeek(out (int Stream, byte[] Body) next) && next.Body.Length <= _sendWindow)
                    Write(next.Stream, _waitingForWindow.Dequeue().Body);
                break;
            case Settings or Ping when (flags & Ack) == 0:
                WriteFrame(_output, type, Ack, 0, type == Ping ? payload : []);
                break;
            case Reset when _calls.ContainsKey(stream):
            case GoAway:
                throw new IOException("the server reset a call or the connection");
        }
    }

    private void TakeData(Call call, ReadOnlySpan<byte> bytes)
    {
        if (call.Unfinished.Length > 0)
            bytes = (byte[])[.. call.Unfinished, .. bytes];
        while (bytes.Length >= PrefixBytes)
        {
            int end = PrefixBytes + BinaryPrimitives.ReadInt32BigEndian(bytes[1..]);
            if (bytes.Length < end)
                break;
            call.HasResponse = true;
            _received(bytes[PrefixBytes..end], call.Since);
            bytes = bytes[end..];
        }
        call.Unfinished = bytes.ToArray();
    }

    private sealed class Call(long since)
    {
        public long Since => since;

        public bool HasResponse { get; set; }

        /// <summary>The beginning of a message that a frame has cut.</summary>
        public byte[] Unfinished { get; set; } = [];
    }
}
