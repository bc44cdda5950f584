using System.Collections.Concurrent;
using System.IO.Pipelines;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Primitives;

namespace Etcd.Http.Http2;

/// <summary>An HTTP request on an HTTP/2 stream, in the shape that handlers of HTTP/1.1 requests expect. One instance serves many requests of a
/// connection, one after the other.</summary>
internal sealed class HttpExchange : HttpResponseFeature,
    IHttpRequestLifetimeFeature, IHttpRequestBodyDetectionFeature, IRequestBodyPipeFeature, IHttpResponseBodyFeature, IHttpMinRequestBodyDataRateFeature
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30), s_pauseAfterAnswer = TimeSpan.FromSeconds(2);
    // Only our own handlers choose the names of response headers, so there are few.
    private static readonly ConcurrentDictionary<string, string> s_lowerCaseNames = new(StringComparer.Ordinal);

    private readonly Http2Stream _stream;
    private readonly ConnectionLog _log;
    private readonly ClientConnection _client;
    private readonly RequestDelegate _handler;
    private readonly ResponseWriter _writer;
    private readonly RequestFeature _request = new();
    private readonly FeatureCollection _features;
    private readonly DefaultHttpContext _context = new();
    private PipeReader? _reader;
    private MinDataRate? _minDataRate;
    private bool _hasStarted;

    public HttpExchange(Http2Stream stream, HttpRouter connection)
    {
        (_stream, _handler, _log, _client) = (stream, connection.Role.Http!, connection.Log, connection.Client);
        _writer = new ResponseWriter(this, stream);
        _features = new FeatureCollection(connection.Features);
        _features.Set<IHttpRequestFeature>(_request);
        _features.Set<IHttpResponseFeature>(this);
        _features.Set<IHttpRequestLifetimeFeature>(this);
        _features.Set<IHttpRequestBodyDetectionFeature>(this);
        _features.Set<IRequestBodyPipeFeature>(this);
        _features.Set<IHttpResponseBodyFeature>(this);
        _features.Set<IHttpMinRequestBodyDataRateFeature>(this);
    }

    public override bool HasStarted => _hasStarted;

    public PipeReader Reader => _reader!;

    public bool CanHaveBody => true;

    public CancellationToken RequestAborted
    {
        get => _stream.Cancellation;
        set => throw new NotSupportedException("the client decides when it has had enough");
    }

    public Stream Stream => field ??= _writer.AsStream(leaveOpen: true);

    public PipeWriter Writer => _writer;

    /// <summary>Null if the client may pause within the body for any time, for example because it streams requests for hours.</summary>
    public MinDataRate? MinDataRate
    {
        get => _minDataRate;
        set
        {
            _minDataRate = value;
            _stream.LimitBodyWait(value is null ? Timeout.InfiniteTimeSpan : s_patience);
        }
    }

    /// <summary>Binds this object to a request that has just arrived.</summary>
    public void Open()
    {
        _hasStarted = false;
        StatusCode = StatusCodes.Status200OK;
        Headers.Clear();
        _reader = _stream.OpenBody();
        MinDataRate = new MinDataRate(240, s_patience);
    }

    /// <summary>Calls the handler and ends the exchange.</summary>
    public async Task ServeAsync()
    {
        try
        {
            // One read can bring hundreds of requests for a large page.
            if (_stream.Memory.MustWait)
                await _stream.Memory.WaitForRoomAsync();
            await HandleAsync();
            await TakeRestAsync();
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The client is gone or too slow.
            Abort();
        }
        catch (Exception problem)
        {
            _log.RequestFailed(problem);
            Fail();
            return;
        }
        End();
    }

    private Task HandleAsync()
    {
        if (!_request.TryOpen(_stream.Head, Reader))
        {
            StatusCode = StatusCodes.Status400BadRequest;
            return Task.CompletedTask;
        }
        _context.Initialize(_features);
        return _handler(_context);
    }

    /// <summary>Lets a client finish sending its request although it has the answer. HTTP/2 would have the server stop it with a reset, upon which
    /// some clients discard the answer (curl).</summary>
    private async ValueTask TakeRestAsync()
    {
        if (_stream.IsRequestOver)
            return;
        await _writer.FlushAsync();
        long began = Environment.TickCount64;
        using var patience = new CancellationTokenSource(s_pauseAfterAnswer);
        try
        {
            ReadResult rest;
            do
            {
                rest = await Reader.ReadAsync(patience.Token);
                Reader.AdvanceTo(rest.Buffer.End);
                patience.CancelAfter(s_pauseAfterAnswer);
            }
            while (!rest.IsCompleted && Environment.TickCount64 - began < s_patience.TotalMilliseconds);
        }
        catch (Exception enough) when (enough is OperationCanceledException or IOException or InvalidOperationException)
        {
            // The time is over, or the client has left, or the handler has closed the body.
        }
    }

    /// <summary>Ends the exchange. Nothing may be done with it afterwards.</summary>
    private void End()
    {
        Start();
        _context.Uninitialize();
        _client.EndCall(ClientConnection.RequestBytes);
        _stream.End();
    }

    /// <summary>Ends the exchange after an error in the handler.</summary>
    private void Fail()
    {
        if (_hasStarted)
            _stream.Fail();
        Headers.Clear();
        StatusCode = StatusCodes.Status500InternalServerError;
        End();
    }

    public void Abort() => _stream.Fail();

    public void DisableBuffering()
    {
    }

    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        Start();
        return Task.CompletedTask;
    }

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    public Task CompleteAsync() => _writer.FlushAsync().AsTask();

    /// <summary>Sets the head of the answer; later changes of its headers have no effect.</summary>
    private void Start()
    {
        if (_hasStarted)
            return;
        _hasStarted = true;
        List<HeaderField> fields = [new("date", HttpDate.Now.Text)];
        foreach ((string name, StringValues values) in Headers)
        {
            foreach (string? value in values)
                fields.Add(new HeaderField(s_lowerCaseNames.GetOrAdd(name, static name => name.ToLowerInvariant()), value ?? ""));
        }
        _stream.Begin(new HeaderList(StatusCode, fields));
    }

    private sealed class RequestFeature : IHttpRequestFeature
    {
        private const int FewFields = 32;

        private PipeReader? _reader;
        private Stream? _body;

        public string Protocol { get; set; } = HttpProtocol.Http2;

        public string Scheme { get; set; } = "";

        public string Method { get; set; } = "";

        public string PathBase { get; set; } = "";

        public string Path { get; set; } = "";

        public string QueryString { get; set; } = "";

        public string RawTarget { get; set; } = "";

        public IHeaderDictionary Headers { get; set; } = new HeaderDictionary();

        // Made when needed: most requests are read from their pipe, or not at all.
        public Stream Body
        {
            get => _body ??= _reader!.AsStream();
            set => _body = value;
        }

        /// <returns>False if the path is not valid, or the request names several hosts.</returns>
        public bool TryOpen(RequestHead head, PipeReader reader)
        {
            int question = head.Path.IndexOf('?', StringComparison.Ordinal);
            (Scheme, Method, RawTarget) = (head.Scheme, head.Method, head.Path);
            string path = question < 0 ? head.Path : head.Path[..question];
            if (!path.StartsWith('/') || path.Contains("%00", StringComparison.Ordinal) || head.Path.AsSpan().ContainsAnyInRange('\0', ' '))
                return false;
            Path = PathString.FromUriComponent(path).Value ?? "";
            QueryString = question < 0 ? "" : head.Path[question..];
            (_reader, _body) = (reader, null);
            Headers.Clear();
            AddFields(head.Fields);
            // RFC 9113 §8.3.1: it replaces a Host field.
            if (head.Authority.Length > 0)
                Headers.Host = head.Authority;
            return Headers.Host.Count <= 1;
        }

        private void AddFields(IReadOnlyList<HeaderField> fields)
        {
            if (fields.Count <= FewFields)
            {
                foreach (HeaderField field in fields)
                    Headers.Append(field.Name, field.Value);
                return;
            }
            // Appending copies all earlier values of the name, and a client repeats a field for one byte.
            foreach (IGrouping<string, HeaderField> same in fields.GroupBy(static field => field.Name, StringComparer.Ordinal))
                Headers[same.Key] = same.Select(static field => field.Value).ToArray();
        }
    }

    private sealed class ResponseWriter(HttpExchange exchange, Http2Stream stream) : PipeWriter
    {
        // Handlers write the body of an answer to HEAD like any other; it goes here and is not sent.
        private byte[]? _nowhere;

        private bool IsSilent => exchange._request.Method == "HEAD";

        public override Memory<byte> GetMemory(int sizeHint = 0) =>
            IsSilent ? _nowhere = _nowhere?.Length >= sizeHint ? _nowhere : new byte[Math.Max(sizeHint, 4096)] : stream.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public override void Advance(int bytes)
        {
            if (!IsSilent)
                stream.Advance(bytes);
        }

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            exchange.Start();
            await stream.FlushAsync(cancellationToken);
            return default;
        }

        public override void CancelPendingFlush()
        {
        }

        public override void Complete(Exception? exception = null)
        {
        }
    }
}
