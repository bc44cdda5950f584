using System.Diagnostics.CodeAnalysis;
using Etcd.Foundation;
using Etcd.Http.Blocks;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Output;

namespace Etcd.Http.Http2.Streams;

/// <summary>The open streams of a connection, and how much its client may still send on all of them together.</summary>
/// <remarks>Unless said otherwise, a caller holds the writer's gate.</remarks>
internal sealed class StreamTable
{
    private const int StreamsPerConnection = 4;

    /// <summary>Stream objects kept for the next requests.</summary>
    private const int MaxIdle = 256;

    /// <summary>Requests that the client has cancelled and that still run. A client with more of them has to wait (CVE-2023-44487).</summary>
    private const int MaxAbandoned = 1000;

    private readonly Dictionary<int, Http2Stream> _open = [];
    private readonly Stack<Http2Stream> _idle = new();
    private readonly Action _emptied;
    private readonly int _streamWindowBytes;
    private FlowWindow _receiveWindow;
    private int _abandoned;

    /// <param name="streamWindowBytes">What the client may send on a stream before its reader looks at it.</param>
    /// <param name="emptied">Called when the last open stream has ended.</param>
    public StreamTable(IByteSink sink, ConnectionMemory memory, int streamWindowBytes, Action emptied)
    {
        _streamWindowBytes = streamWindowBytes;
        _receiveWindow = new FlowWindow(ConnectionWindowBytes);
        Memory = memory;
        Writer = new FrameWriter(sink, memory, Close);
        _emptied = emptied;
    }

    public FrameWriter Writer { get; }

    public ConnectionMemory Memory { get; }

    /// <summary>What the client may send on all streams together.</summary>
    public int ConnectionWindowBytes => StreamsPerConnection * _streamWindowBytes;

    public int Count => _open.Count;

    public IEnumerable<Http2Stream> All => _open.Values;

    /// <summary>Whether the client has to wait before its next frames are read: it does not read its answers, or cancels too many requests.
    /// Needs no gate.</summary>
    public bool IsOverloaded => Writer.IsCongested || Volatile.Read(ref _abandoned) > MaxAbandoned;

    public bool TryGet(int id, [MaybeNullWhen(false)] out Http2Stream stream) => _open.TryGetValue(id, out stream);

    public Http2Stream Open(int id, RequestHead head, bool isRequestOver)
    {
        if (!_idle.TryPop(out Http2Stream? stream))
            stream = new Http2Stream(this);
        stream.Open(id, head, Writer.StreamWindowBytes, _streamWindowBytes, isRequestOver);
        _open.Add(id, stream);
        if (head.ExtraBytes > 0)
            Memory.Add(head.ExtraBytes);
        return stream;
    }

    /// <summary>Counts data against the connection's window.</summary>
    public void Receive(int bytes)
    {
        if (!_receiveWindow.Take(bytes))
            throw new ConnectionError(ErrorCode.FlowControlError, "the client sent more data than the connection's window allows"); // RFC 9113 §6.9.1.
    }

    /// <summary>Lets the client send more on the connection, in steps worth a frame.</summary>
    public void ReturnCredit(int bytes)
    {
        if (_receiveWindow.Return(bytes, ConnectionWindowBytes / 4) is > 0 and var more)
            Writer.WriteWindowUpdate(streamId: 0, more);
    }

    /// <summary>The reader of a request's body has examined that many bytes more. Takes the gate.</summary>
    public void ReturnCredit(Http2Stream stream, int bytes)
    {
        bool mustFlush;
        lock (Writer.Gate)
        {
            ReturnCredit(stream.Release(bytes));
            OpenWindowOf(stream, bytes);
            mustFlush = Writer.ClaimFlush();
        }
        if (mustFlush)
            Writer.Flush();
    }

    /// <summary>Lets the client send more on a stream and on the connection.</summary>
    public void ReturnBoth(Http2Stream stream, int bytes)
    {
        ReturnCredit(bytes);
        OpenWindowOf(stream, bytes);
    }

    /// <summary>The client has cancelled a stream. Call its <see cref="Http2Stream.Cancel"/> afterwards, outside of the gate.</summary>
    public void Abandon(Http2Stream stream)
    {
        stream.Reset();
        if (stream.IsEnding)
            stream.ReleaseContent(); // The application has ended the request: only the client's windows held the answer back.
        else
            _abandoned++;
        Forget(stream);
    }

    /// <summary>A request has ended that its client had cancelled.</summary>
    public void AbandonedWorkEnded()
    {
        Invariant.Holds(--_abandoned >= 0, "a cancelled request ends once");
        Writer.ReportProgress();
    }

    /// <summary>Ends a stream with an error that leaves the others alone (RFC 9113 §5.4.2).</summary>
    public void Refuse(Http2Stream stream, ErrorCode code)
    {
        if (stream.IsReset)
            return;
        Writer.WriteReset(stream.Id, code);
        Abandon(stream);
        stream.Cancel();
    }

    /// <summary>Ends all streams, because the connection is over. Takes the gate.</summary>
    public void AbandonAll()
    {
        Http2Stream[] left;
        lock (Writer.Gate)
        {
            left = [.. _open.Values];
            Array.ForEach(left, Abandon);
        }
        Array.ForEach(left, static stream => stream.Cancel());
    }

    private void OpenWindowOf(Http2Stream stream, int bytes)
    {
        if (!stream.IsRequestOver && _open.ContainsKey(stream.Id) && stream.ReceiveWindow.Return(bytes, _streamWindowBytes / 2) is > 0 and var more)
            Writer.WriteWindowUpdate(stream.Id, more);
    }

    /// <summary>A stream's answer is written; its object may serve another request.</summary>
    private void Close(Http2Stream stream)
    {
        if (!stream.IsRequestOver)
            Writer.WriteReset(stream.Id, ErrorCode.NoError); // The client need not send the rest (RFC 9113 §8.1).
        Invariant.Holds(stream.IsEnding && !stream.IsReset, "only a stream that its handler has ended is closed");
        Forget(stream);
        stream.ReleaseContent();
        if (stream.IsReusable && _idle.Count < MaxIdle)
            _idle.Push(stream);
    }

    private void Forget(Http2Stream stream)
    {
        if (_open.Remove(stream.Id) && stream.Head.ExtraBytes > 0)
            Memory.Add(-stream.Head.ExtraBytes);
        Writer.TakeOut(stream);
        ReturnCredit(stream.Release(int.MaxValue));
        if (_open.Count == 0)
            _emptied();
    }
}
