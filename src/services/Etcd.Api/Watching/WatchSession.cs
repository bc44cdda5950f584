using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Api.Records;
using Etcd.Api.Services;
using Etcd.Api.Sharing;
using Etcd.Audit.Records;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Sharing;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Watch;

namespace Etcd.Api.Watching;

/// <summary>Serves one Watch call: reads the client's requests, and sends the responses that the store queues for the call.</summary>
/// <remarks>It runs one loop per direction. The reader only changes the store's stream, and only the writer sends responses.</remarks>
internal sealed class WatchSession : IAsyncDisposable
{
    /// <summary>The largest random fraction added to a stream's progress interval. Go's etcd also adds up to a tenth.</summary>
    private const double ProgressJitter = 0.1;

    private const int RequestsPerYield = 128;

    /// <summary>The limit on event bytes in one response. A message holds at most 2 GB, including its header and other fields.</summary>
    private const int MaxEventBytes = int.MaxValue - (2 * ResponseHeaders.MaxBytes);

    private static readonly byte[] s_zeroKey = [0];

    /// <summary>A low-priority queue for creating and closing watches, because restarting clients do that for all their watches at
    /// once.</summary>
    private static readonly SlowLane s_lowPriority = new();

    private readonly CallRecords _records;
    private readonly UserSessions? _users;
    private readonly ResponseHeaders _headers;
    private readonly WatchSendTimes _times;
    private readonly ServerCall _call;
    private readonly EventOutput _output;
    private readonly TimeSpan _progressInterval;
    private readonly TimeProvider _clock;
    private readonly WakeSignal _wake = new();
    private readonly WakeSignal _drained = new();
    private readonly WatchStream _stream;
    private readonly WatchGuard _guard;
    private ITimer? _progressTimer;
    private TaskCompletionSource? _lastNotification;
    private Exception? _readFailure;
    private Task _reading = Task.CompletedTask;

    public WatchSession(
        IMember member, Callers callers, CallRecords records, ResponseHeaders headers, WatchSendTimes times, ServerCall call,
        ApiOptions options, TimeProvider clock)
    {
        _records = records;
        _users = callers.Sessions;
        _headers = headers;
        _times = times;
        _call = call;
        _output = new EventOutput(call);
        _progressInterval = options.WatchProgressInterval;
        _clock = clock;
        _stream = member.Kv.Watches.OpenStream(_wake.Set, options.WatchFragmentBytes);
        _stream.Client = new WatchClient(call.Connection.RemoteEndPoint?.ToString() ?? "", User: "", call.GetHeader("user-agent") ?? "");
        _stream.CutOff = () => call.Abort(EtcdError.EventsReadTooSlowly);
        _guard = new WatchGuard(member, callers, call, _stream);
    }

    /// <summary>Serves the call until the client leaves or it is ended from outside.</summary>
    /// <exception cref="OperationCanceledException">The call is over.</exception>
    public async ValueTask RunAsync()
    {
        await using CancellationTokenRegistration ending = _call.CancellationToken.UnsafeRegister(static session => ((WatchSession)session!).WakeBoth(), this);
        _reading = ReadAsync();
        while (true)
        {
            try
            {
                TaskCompletionSource? queued = Volatile.Read(ref _lastNotification);
                await SendQueuedAsync();
                queued?.TrySetResult();
            }
            catch (EtcdException failure)
            {
                _call.Abort(failure.Error); // Otherwise the client would get the Canceled status that stops the reader.
                throw;
            }
            if (!_guard.IsCurrent)
            {
                await _guard.RecheckAsync();
                continue;
            }
            await _wake.WaitAsync();
            _call.CancellationToken.ThrowIfCancellationRequested();
            if (_readFailure is { } readFailure)
                throw readFailure;
        }
    }

    /// <summary>Wakes the writer after users, roles or permissions changed, so that it also rechecks idle watches. Thread-safe.</summary>
    public void AuthChanged() => _wake.Set();

    /// <summary>Sends the notifications of <see cref="WatchStream.NotifyBeforeEnd"/>. Thread-safe.</summary>
    /// <returns>Null if there are no notifications. Otherwise it completes once they are sent, which requires the client to read.</returns>
    public TaskCompletionSource? NotifyBeforeEnd()
    {
        if (!_stream.NotifyBeforeEnd(includesUnasked: ResumesFromProgress()))
            return null;
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _lastNotification, sent);
        _wake.Set();
        return sent;
    }

    public async ValueTask DisposeAsync()
    {
        // The reader may be waiting for the client or for the writer; the call must outlive it.
        if (!_reading.IsCompleted)
            _call.Abort(CallStatus.Canceled);
        _drained.Set();
        await _reading;
        if (_progressTimer is not null)
            await _progressTimer.DisposeAsync();
        while (_stream.CloseStep())
            await s_lowPriority;
    }

    /// <summary>Whether the client's library resumes after a progress notification that it did not ask for, as Go's and ours do. Others,
    /// such as APISIX, fail at a response without events.</summary>
    private bool ResumesFromProgress() => _stream.Client.Program.Contains("grpc-go/", StringComparison.Ordinal)
        || _stream.Client.Program.Contains("grpc-dotnet/", StringComparison.Ordinal);

    private async ValueTask SendQueuedAsync()
    {
        long began = 0;
        WatchSendCounts sent = default;
        while (_stream.TryRead(out WatchPiece piece))
        {
            if (piece.EventCount == 0)
                _drained.Set();
            if (piece.Stored is not null)
            {
                await ScanThreads.EnterFor(piece.EventCount, _call);
                piece = _stream.Measure(piece);
            }
            if (!_guard.IsCurrent)
                await _guard.RecheckAsync();
            if (!_guard.Lets(piece))
                continue;
            if (began == 0)
                began = _clock.GetTimestamp();
            long eventBytes = piece.EventBytes;
            if (eventBytes > MaxEventBytes && CallStatus.ResponseTooLarge(eventBytes) is var rejection)
                throw new EtcdException(new EtcdError(rejection.Code, rejection.Message));
            await _output.MakeRoomAsync(eventBytes);
            IBufferWriter<byte> message = WatchResponseWriter.Begin(_call, _headers, piece, eventBytes);
            if (_output.NeedsPreview(eventBytes))
                await PreviewAsync(piece);
            if (piece.Stored is { } stored)
                await _output.WriteAsync(message, stored);
            for (int i = 0; piece.Stored is null && i < piece.EventCount; i++)
                await _output.WriteAsync(message, piece.Event(i));
            sent.Add(piece);
        }
        if (sent.Responses > 0)
        {
            await _output.FlushAsync();
            _times.Sent(sent, _clock.GetElapsedTime(began));
        }
        _drained.Set();
    }

    private async ValueTask PreviewAsync(WatchPiece piece)
    {
        await ScanThreads.EnterFor(piece.EventCount, _call);
        _call.Preview(output =>
        {
            piece.Stored?.Preview(output);
            for (int i = 0; piece.Stored is null && i < piece.EventCount; i++)
                output.Write(piece.Event(i).Span);
        });
    }

    private async Task ReadAsync()
    {
        try
        {
            // Compat: a client that has ended its side of the stream keeps its watches until it disconnects.
            for (long changes = 0; await _call.ReadAsync();)
            {
                WatchRequest request = _call.Parse(WatchRequest.Parser);
                // Kubernetes asks for progress in each consistent read, which must not wait.
                if (request.ProgressRequest is null && changes++ % RequestsPerYield == 0)
                    await s_lowPriority;
                await HandleAsync(request);
                while (_stream.IsBacklogged)
                {
                    await _drained.WaitAsync();
                    _call.CancellationToken.ThrowIfCancellationRequested();
                }
            }
        }
        catch (Exception failure)
        {
            // The writer rethrows the failure, which ends the call.
            _readFailure = failure;
            _wake.Set();
        }
    }

    private void WakeBoth()
    {
        _wake.Set();
        _drained.Set();
    }

    private async ValueTask HandleAsync(WatchRequest request)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                await CreateAsync(request.CreateRequest);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                _guard.Cancel(request.CancelRequest.WatchId);
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                _stream.RequestProgress();
                break;
        }
    }

    private async ValueTask CreateAsync(WatchCreateRequest request)
    {
        ReadOnlyMemory<byte> key = request.Key.IsEmpty ? s_zeroKey : request.Key.Memory;
        WatchPermit permit = await _guard.CheckAsync(key, request.RangeEnd.Memory);
        SessionAccount? account = permit is { Refusal: null, Owner.UserName: var user } ? _users?.AccountOf(user) : null;
        ShareUse? excess = account?.Reject(account.UseOfMemory(SessionKind.Bulk), key.Length + request.RangeEnd.Length);
        EtcdError? rejection = excess is { } use ? Rejections.ErrorOf(use) : permit.Refusal ?? await _records.AnnounceAsync(_call, Verbs.Watch);
        _records.Record(_call, Verbs.Watch, rejection is null ? GrpcStatus.Ok : rejection);
        if (rejection is not null)
        {
            _stream.Refuse(WatchGuard.ReasonOf(rejection));
            return;
        }
        if (permit.Owner is { } owner && owner.UserName != _stream.Client.User)
            _stream.Client = _stream.Client with { User = owner.UserName };
        if (request.ProgressNotify)
            StartProgressTimer();
        var create = new WatchCreate(key, request.RangeEnd.Memory, request.StartRevision, request.WatchId, FlagsOf(request));
        _guard.Create(create with { Account = account }, permit);
    }

    private void StartProgressTimer()
    {
        if (_progressTimer is not null)
            return;
        TimeSpan interval = _progressInterval * (1 + (Random.Shared.NextDouble() * ProgressJitter));
        _progressTimer = _clock.CreateTimer(static stream => ((WatchStream)stream!).NotifyProgress(), _stream, interval, interval);
    }

    private static WatchFlags FlagsOf(WatchCreateRequest request)
    {
        WatchFlags flags = WatchFlags.None;
        if (request.ProgressNotify)
            flags |= WatchFlags.ProgressNotify;
        if (request.PrevKv)
            flags |= WatchFlags.PreviousKeyValue;
        if (request.Fragment)
            flags |= WatchFlags.Fragment;
        if (request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput))
            flags |= WatchFlags.NoPut;
        if (request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete))
            flags |= WatchFlags.NoDelete;
        return flags;
    }
}
