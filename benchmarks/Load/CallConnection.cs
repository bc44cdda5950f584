using static Etcd.Benchmarks.Load.Frames;

namespace Etcd.Benchmarks.Load;

/// <summary>One HTTP/2 connection on which a number of unary calls is always under way: as soon as one is answered, the next goes out.</summary>
/// <remarks>h2load's work, with a client certificate and a token, which h2load does not have. All that one read has brought is answered by one
/// write. Header fields are sent once and then named by their index.</remarks>
/// <param name="transport">With TLS or without; disposed by the owner.</param>
/// <param name="method">Path of the procedure.</param>
/// <param name="nextBody">A request with its gRPC prefix.</param>
/// <param name="token">Of a login; null for none.</param>
internal sealed class CallConnection(Stream transport, string method, Func<byte[]> nextBody, string? token)
{
    private readonly byte[] _input = new byte[64 * 1024];
    private readonly MemoryStream _output = new();
    private readonly RepeatedHeaders _headers = new(method, token);
    private int _nextStream = 1;
    private long _ended;

    /// <summary>Calls that brought a message.</summary>
    public long Answered { get; private set; }

    /// <summary>Calls that ended without one. When time is up, some have their message and not yet their end.</summary>
    public long Refused => Math.Max(0, _ended - Answered);

    /// <summary>Runs until it is over; calls that are under way then are not waited for.</summary>
    /// <param name="goesOn">Asked before each write; it may take its time to slow the calls down.</param>
    /// <exception cref="IOException">The server ended the connection.</exception>
    public async Task RunAsync(int calls, Func<ValueTask<bool>> goesOn)
    {
        WriteGreeting(_output);
        for (; calls > 0; calls--)
            StartCall();
        int filled = 0;
        while (await goesOn())
        {
            await transport.WriteAsync(_output.GetBuffer().AsMemory(0, (int)_output.Length));
            _output.SetLength(0);
            int read = await transport.ReadAsync(_input.AsMemory(filled));
            if (read == 0)
                throw new IOException("the server ended the connection");
            filled += read;
            int used = TakeFrames(_input.AsSpan(0, filled));
            _input.AsSpan(used, filled - used).CopyTo(_input);
            filled -= used;
        }
    }

    /// <returns>Bytes of whole frames.</returns>
    private int TakeFrames(ReadOnlySpan<byte> input)
    {
        int used = 0;
        while (input.Length - used >= FrameHeaderBytes)
        {
            ReadOnlySpan<byte> header = input[used..];
            int payloadBytes = (header[0] << 16) | (header[1] << 8) | header[2];
            if (header.Length < FrameHeaderBytes + payloadBytes)
                break;
            Take(header[3], header[4], header.Slice(FrameHeaderBytes, payloadBytes));
            used += FrameHeaderBytes + payloadBytes;
        }
        return used;
    }

    private void Take(byte type, byte flags, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case Data when payload.Length > 0:
                Answered++;
                break;
            case Settings or Ping when (flags & Ack) == 0:
                WriteFrame(_output, type, Ack, 0, type == Ping ? payload : []);
                break;
            case Reset or GoAway:
                throw new IOException("the server refuses a call");
        }
        if (type is not (Data or Headers) || (flags & EndStream) == 0)
            return;
        _ended++;
        StartCall();
    }

    private void StartCall()
    {
        WriteFrame(_output, Headers, EndHeaders, _nextStream, _headers.Next());
        WriteFrame(_output, Data, EndStream, _nextStream, nextBody());
        _nextStream += 2;
    }
}
