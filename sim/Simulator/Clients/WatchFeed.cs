using System.Buffers;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Watch;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Clients;

/// <summary>The server's half of a Watch call: drains the store's stream in the member's process and hands responses over.</summary>
internal sealed class WatchFeed
{
    private readonly SimProcess _server;
    private readonly Func<bool> _isRunning;
    private readonly WatchStream _stream;
    private readonly Action<WatchResponse> _deliver;
    private readonly Func<TimeSpan> _pace;
    private bool _drainIsPlanned;
    private bool _isClosed;

    /// <param name="target">Runs now.</param>
    /// <param name="deliver">Called in the member's process, in order.</param>
    /// <param name="pace">How long the reader takes until it reads what has arrived.</param>
    public WatchFeed(SimMember target, Action<WatchResponse> deliver, Func<TimeSpan> pace)
    {
        (_server, _deliver, _pace) = (target.Process!, deliver, pace);
        Member member = target.Running!;
        _isRunning = () => target.Running == member;
        _stream = member.Kv.Watches.OpenStream(PlanDrain);
    }

    public bool IsOpen => !_isClosed && _isRunning();

    public void Create(string key, string? rangeEnd, long startRevision, WatchFlags flags) =>
        InServer("watch", () => _stream.Create(new WatchCreate(
            KvCodec.Bytes(key).Memory, rangeEnd is null ? default : KvCodec.Bytes(rangeEnd).Memory, startRevision, 0, flags)));

    public void RequestProgress() => InServer("progress request", _stream.RequestProgress);

    /// <summary>What the API's progress timer does.</summary>
    public void NotifyProgress() => InServer("progress tick", _stream.NotifyProgress);

    public void Close()
    {
        _isClosed = true;
        InServer("watch ends", _stream.Dispose);
    }

    private void InServer(string what, Action run) => _server.Soon(what, () =>
    {
        if (_isRunning())
            run();
    });

    private void PlanDrain()
    {
        if (_drainIsPlanned)
            return;
        _drainIsPlanned = true;
        _server.After(_pace(), "watch responses", Drain);
    }

    private void Drain()
    {
        _drainIsPlanned = false;
        while (IsOpen && _stream.TryRead(out WatchPiece piece))
            _deliver(Decode(piece.Stored is null ? piece : _stream.Measure(piece)));
    }

    private static WatchResponse Decode(in WatchPiece piece)
    {
        var events = new ArrayBufferWriter<byte>();
        while (piece.Stored is { BytesLeft: > 0 } stored)
            stored.WriteNext(events, maxBytes: 100);
        for (int i = 0; piece.Stored is null && i < piece.EventCount; i++)
            events.Write(piece.Event(i).Span);
        WatchResponse response = WatchResponse.Parser.ParseFrom(events.WrittenSpan);
        response.Header = new ResponseHeader { Revision = piece.HeaderRevision };
        response.WatchId = piece.WatchId;
        response.Created = piece.Created;
        response.Canceled = piece.Canceled;
        response.CompactRevision = piece.CompactRevision;
        response.CancelReason = piece.CancelReason ?? "";
        response.Fragment = piece.Fragment;
        return response;
    }
}
