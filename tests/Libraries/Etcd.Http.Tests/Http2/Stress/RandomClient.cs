using System.Buffers.Binary;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Tests.Http2.Support;

namespace Etcd.Http.Tests.Http2.Stress;

/// <summary>A client that keeps the rules and is otherwise unpredictable: it opens and shuts its windows, changes its settings and gives requests
/// up, and checks every byte that it gets.</summary>
internal sealed class RandomClient(TestConnection connection, Random random)
{
    private const int MostOpen = 40, DrainWindow = 1 << 24;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Exchange> _open = [];
    private readonly HashSet<int> _givenUp = [];
    private readonly Queue<int> _unconfirmedWindows = new();
    private readonly SemaphoreSlim _ended = new(0);
    private long _window = 65_535;
    private int _streamWindow = 65_535;
    private long _sendWindow = 4 * 1024 * 1024; // The greeting opened it.
    private int _lastStream = -1;
    private string? _problem;

    /// <summary>Makes that many requests and waits for the answers.</summary>
    /// <returns>What was wrong; null if nothing.</returns>
    public async Task<string?> RunAsync(int firstNumber, int requests)
    {
        Task receiving = ReceiveAsync();
        for (int number = firstNumber; number < firstNumber + requests && _problem is null;)
        {
            if (OpenCount < MostOpen && random.Next(3) == 0)
                await RequestAsync(Plan.Create(number++, random));
            else
                await ActAsync();
        }
        await DrainAsync();
        await connection.FinishSendingAsync();
        await receiving;
        return _problem;
    }

    private int OpenCount
    {
        get
        {
            lock (_lock)
                return _open.Count;
        }
    }

    private async Task RequestAsync(Plan plan)
    {
        int stream = _lastStream += 2;
        lock (_lock)
            _open.Add(stream, new Exchange(plan) { Window = _streamWindow });
        FrameFlags flags = FrameFlags.EndHeaders | (plan.BodyBytes == 0 ? FrameFlags.EndStream : FrameFlags.None);
        await connection.SendAsync(FrameType.Headers, flags, stream, [0x82, 0x86, .. TestConnection.Literal(":path", plan.Path)]);
    }

    private async Task ActAsync()
    {
        (int stream, Exchange? exchange) = Pick();
        switch (random.Next(12))
        {
            case 0:
                await ChangeSettingsAsync(random.Next(4) == 0 ? random.Next(100) : random.Next(120_000));
                break;
            case 1 or 2 or 3:
                await OpenConnectionAsync(random.Next(1, 400_000));
                break;
            case 4 when exchange is not null:
                await GiveUpAsync(stream);
                break;
            case 5:
                await Task.Delay(random.Next(3));
                break;
            case 6:
                await connection.SendAsync(FrameType.Ping, FrameFlags.None, 0, new byte[8]);
                break;
            case 7 or 8 when exchange is not null:
                await SendBodyAsync(stream, exchange, random.Next(12_000));
                break;
            default:
                if (exchange is not null)
                    await OpenStreamAsync(stream, exchange, random.Next(1, 60_000));
                break;
        }
    }

    private (int Stream, Exchange? Exchange) Pick()
    {
        lock (_lock)
        {
            if (_open.Count == 0)
                return default;
            (int stream, Exchange exchange) = _open.ElementAt(random.Next(_open.Count));
            return (stream, exchange);
        }
    }

    private async Task ChangeSettingsAsync(int windowBytes)
    {
        lock (_lock)
            _unconfirmedWindows.Enqueue(windowBytes);
        byte[] setting = [0, 4, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(setting.AsSpan(2), windowBytes);
        await connection.SendAsync(FrameType.Settings, FrameFlags.None, 0, setting);
    }

    private async Task OpenConnectionAsync(int bytes)
    {
        lock (_lock)
        {
            if (_window > int.MaxValue / 2)
                return;
            _window += bytes;
        }
        await connection.SendNumberAsync(FrameType.WindowUpdate, 0, bytes);
    }

    private async Task OpenStreamAsync(int stream, Exchange exchange, int bytes)
    {
        lock (_lock)
            exchange.Window += bytes;
        await connection.SendNumberAsync(FrameType.WindowUpdate, stream, bytes);
    }

    private async Task GiveUpAsync(int stream)
    {
        lock (_lock)
        {
            if (!_open.Remove(stream))
                return;
            _givenUp.Add(stream);
        }
        await connection.SendNumberAsync(FrameType.ResetStream, stream, (int)ErrorCode.Cancel);
    }

    /// <summary>Sends the next part of a body, with some padding.</summary>
    private async Task SendBodyAsync(int stream, Exchange exchange, int bytes)
    {
        int left = exchange.Plan.BodyBytes - exchange.SentBytes;
        bytes = Math.Min(bytes, left);
        byte padding = (byte)random.Next(256);
        lock (_lock)
        {
            if (left == 0 || _sendWindow < 1 + bytes + padding)
                return;
            _sendWindow -= 1 + bytes + padding;
        }
        byte[] payload = new byte[1 + bytes + padding];
        payload[0] = padding;
        exchange.Plan.Fill(payload.AsSpan(1, bytes), exchange.SentBytes);
        exchange.SentBytes += bytes;
        await connection.SendAsync(FrameType.Data, FrameFlags.Padded | (bytes == left ? FrameFlags.EndStream : FrameFlags.None), stream, payload);
    }

    /// <summary>Opens everything wide, sends what is left to send, and waits until each request has its answer.</summary>
    private async Task DrainAsync()
    {
        await ChangeSettingsAsync(DrainWindow);
        using var patience = new CancellationTokenSource(s_patience);
        try
        {
            while (_problem is null && OpenCount > 0)
            {
                await OpenConnectionAsync(DrainWindow);
                foreach ((int stream, Exchange exchange) in Snapshot())
                    await SendBodyAsync(stream, exchange, 16_000);
                await _ended.WaitAsync(TimeSpan.FromMilliseconds(10), patience.Token);
            }
        }
        catch (OperationCanceledException)
        {
            Report($"no answer, or half of one: {string.Join(", ", Snapshot().Select(static pair => $"stream {pair.Key} has {pair.Value.ReceivedBytes} bytes of {pair.Value.Plan}"))}");
        }
    }

    private KeyValuePair<int, Exchange>[] Snapshot()
    {
        lock (_lock)
            return [.. _open];
    }

    private async Task ReceiveAsync()
    {
        while (await connection.ReceiveAsync() is { } frame)
        {
            lock (_lock)
                Take(frame);
        }
        if (OpenCount > 0)
            Report("the connection ended before its answers");
    }

    private void Take(Frame frame)
    {
        switch (frame.Type)
        {
            case FrameType.Settings when frame.Flags == FrameFlags.Ack:
                Confirm(_unconfirmedWindows.Dequeue());
                return;
            case FrameType.WindowUpdate when frame.Stream == 0:
                _sendWindow += BinaryPrimitives.ReadInt32BigEndian(frame.Payload);
                return;
            case FrameType.GoAway:
                Report($"GOAWAY {frame.Code}: {System.Text.Encoding.Latin1.GetString(frame.Payload.AsSpan(8))}");
                return;
            case FrameType.Data when (_window -= frame.Payload.Length) < 0:
                Report("more data than the connection's window allows");
                return;
        }
        if (frame.Stream == 0 || frame.Type == FrameType.WindowUpdate || _givenUp.Contains(frame.Stream))
            return;
        if (!_open.TryGetValue(frame.Stream, out Exchange? exchange))
        {
            // An answer may end before its request; then the server says that the rest is not needed.
            if (frame.Type != FrameType.ResetStream || frame.Code != ErrorCode.NoError)
                Report($"{frame.Type} on stream {frame.Stream}, which is over");
            return;
        }
        TakeAnswer(frame, exchange);
        if (!frame.Flags.HasFlag(FrameFlags.EndStream))
            return;
        Plan plan = exchange.Plan;
        if (exchange.ReceivedBytes != plan.AnswerBytes && plan.TimeoutMilliseconds == 0)
            Report($"{exchange.ReceivedBytes} bytes are the whole answer to {plan}");
        _open.Remove(frame.Stream);
        _ended.Release();
    }

    private void TakeAnswer(Frame frame, Exchange exchange)
    {
        switch (frame.Type)
        {
            case FrameType.Data:
                if (frame.Payload.Length > 0 && frame.Payload.Length > exchange.Window)
                    Report($"{frame.Payload.Length} bytes where the window of stream {frame.Stream} allows {exchange.Window}");
                exchange.Window -= frame.Payload.Length;
                if (exchange.Plan.FindForeign(frame.Payload, exchange.ReceivedBytes) is >= 0 and var index)
                    Report($"byte {exchange.ReceivedBytes + index} of the answer to {exchange.Plan} belongs elsewhere");
                exchange.ReceivedBytes += frame.Payload.Length;
                break;
            case FrameType.Headers:
                if (exchange.HasHead && !frame.Flags.HasFlag(FrameFlags.EndStream))
                    Report($"a second head on stream {frame.Stream}: {exchange.Plan}");
                exchange.HasHead = true;
                break;
            default:
                Report($"{frame.Type} {frame.Code} on stream {frame.Stream}: {exchange.Plan}");
                break;
        }
    }

    /// <summary>The server has applied one of our settings: what it sends from here on keeps to it (RFC 9113 §6.5.3).</summary>
    private void Confirm(int windowBytes)
    {
        foreach (Exchange exchange in _open.Values)
            exchange.Window += windowBytes - _streamWindow;
        _streamWindow = windowBytes;
    }

    private void Report(string problem)
    {
        _problem ??= problem;
        _ended.Release();
    }

    private sealed class Exchange(Plan plan)
    {
        public Plan Plan => plan;

        /// <summary>Bytes of the answer that the server may still send.</summary>
        public long Window { get; set; }

        public int SentBytes { get; set; }

        public int ReceivedBytes { get; set; }

        public bool HasHead { get; set; }
    }
}
