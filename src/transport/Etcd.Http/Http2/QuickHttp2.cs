using System.Globalization;
using System.Runtime.CompilerServices;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;

namespace Etcd.Http.Http2;

/// <summary>A quick request on an HTTP/2 stream. One instance serves many of a connection, one after the other.</summary>
internal sealed class QuickHttp2 : QuickReply
{
    private readonly Http2Stream _stream;
    private readonly ConnectionLog _log;
    private readonly Action _goOn;
    private ConfiguredValueTaskAwaitable.ConfiguredValueTaskAwaiter _answering;
    private QuickHead? _head;
    private HeaderField[] _fields = [];
    private int _bodyBytes;

    public QuickHttp2(Http2Stream stream, HttpRouter connection)
        : base(connection.Client)
    {
        (_stream, _log) = (stream, connection.Log);
        _goOn = End;
    }

    /// <returns>False if it is not a quick request: nothing was done.</returns>
    public bool TryServe(IQuickHandler handler, bool hasForm)
    {
        if (_stream.Content is not { } content)
            return false;
        _bodyBytes = 0;
        var request = new QuickRequest(_stream.Head.Method, _stream.Head.Path, hasForm, content.Span);
        if (!handler.TryAnswer(request, this, out ValueTask answering))
            return false;
        _answering = answering.ConfigureAwait(false).GetAwaiter();
        if (_answering.IsCompleted)
            End();
        else
            _answering.UnsafeOnCompleted(_goOn);
        return true;
    }

    public override void Begin(QuickHead head, params ReadOnlySpan<ulong> numbers)
    {
        _head = head;
        _fields = new HeaderField[numbers.Length + 2];
        for (int i = 0; i < numbers.Length; i++)
            _fields[i] = new HeaderField(head.LowerNumberNames[i], numbers[i].ToString(CultureInfo.InvariantCulture));
        _fields[^2] = new HeaderField("date", HttpDate.Now.Text);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => _stream.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _stream.GetSpan(sizeHint);

    public override void Advance(int count)
    {
        _bodyBytes += count;
        _stream.Advance(count);
    }

    private void End()
    {
        ConfiguredValueTaskAwaitable.ConfiguredValueTaskAwaiter answering = _answering;
        _answering = default;
        try
        {
            answering.GetResult();
            _fields[^1] = new HeaderField("content-length", _bodyBytes.ToString(CultureInfo.InvariantCulture));
            _stream.Begin(new HeaderList(0, _fields) { Common = _head!.Common });
        }
        catch (Exception problem)
        {
            _log.RequestFailed(problem);
            _stream.Fail();
        }
        Connection.EndCall(ClientConnection.RequestBytes);
        _stream.End();
    }
}
