using System.Buffers.Binary;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>Puts at a fixed rate, to the members in turn. A put never waits for an earlier one, and counts from when it was due.</summary>
internal sealed class PacedPuts : Workload
{
    private const int KeysPerMember = 1000;

    private readonly long _interval;
    private readonly BlockingConnection[] _writers;
    private readonly ByteString[] _keys;
    private readonly byte[] _value;
    private readonly PutRequest _put = new();
    private readonly Durations _lateness = new(), _events = new();
    private readonly int _burst;
    private int _watches, _nextKey;

    public PacedPuts(string[] endpoints, int burst, bool watched, int perSecond = 500, int valueBytes = LargeValueBytes)
    {
        (_burst, _interval, _value) = (burst, Ticks(TimeSpan.FromSeconds(1.0 / perSecond)), Value(valueBytes).ToByteArray());
        _put.Value = UnsafeByteOperations.UnsafeWrap(_value);
        _keys = [.. Enumerable.Range(0, KeysPerMember * endpoints.Length).Select(i => Text($"everyday/{i % endpoints.Length}/{i:D4}"))];
        _writers = [.. endpoints.Select(endpoint => Add(new(endpoint, PutMethod, (_, due) => Latencies.AddSince(due))))];
        if (watched)
            Watch(endpoints);
    }

    public override void PrintFigures()
    {
        base.PrintFigures();
        Print("late", _lateness.Percentile(50));
        if (_watches > 0)
            _events.Print("event_");
    }

    protected override void RunUntil(long end)
    {
        _lateness.Clear();
        _events.Clear();
        for (long due = Now; due < end; due += _interval * _burst)
        {
            while (Now < due)
                ReceiveUntil(due);
            Send(due);
        }
        int sent = _lateness.Count;
        ReceiveWhile(() => Latencies.Count < sent || (_watches > 0 && _events.Count < sent), end);
    }

    private void Send(long due)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_value, due);
        for (int i = 0; i < _burst; i++, _nextKey = (_nextKey + 1) % _keys.Length)
        {
            _lateness.AddSince(due);
            _put.Key = _keys[_nextKey];
            BlockingConnection writer = _writers[_nextKey % _writers.Length];
            writer.Start(_put, due);
            writer.Flush();
        }
    }

    /// <summary>What is written through one member is watched on the next.</summary>
    private void Watch(string[] endpoints)
    {
        for (int i = 0; i < endpoints.Length; i++)
        {
            string next = endpoints[(i + 1) % endpoints.Length];
            BlockingConnection watcher = Add(new(next, "/etcdserverpb.Watch/Watch", TakeEvents, streaming: true));
            var create = new WatchCreateRequest { Key = Text($"everyday/{i}/"), RangeEnd = Text($"everyday/{i}0") };
            watcher.Start(new WatchRequest { CreateRequest = create }, Now);
            watcher.Flush();
        }
        ReceiveWhile(() => _watches < endpoints.Length, Now);
    }

    private void TakeEvents(ReadOnlySpan<byte> message, long since)
    {
        WatchResponse response = WatchResponse.Parser.ParseFrom(message);
        if (response.Canceled)
            throw new IOException($"the server cancelled a watch: {response.CancelReason}");
        if (response.Created)
            _watches++;
        for (int i = 0; i < response.Events.Count; i++)
            _events.AddSince(BinaryPrimitives.ReadInt64LittleEndian(response.Events[i].Kv.Value.Span));
    }
}
