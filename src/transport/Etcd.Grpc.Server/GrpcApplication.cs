using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Etcd.Http.Http2;
using Etcd.Protocol.Errors;

namespace Etcd.Grpc.Server;

/// <summary>Runs gRPC calls from their headers to their status.</summary>
internal sealed class GrpcApplication(ServerMethodTable methods, ICallGate gate, GrpcServerMetrics metrics, GrpcServerOptions options, Logger logger)
    : IProtocolOnHttp2
{
    private readonly ConcurrentDictionary<ServerCall, bool> _streams = new();
    private readonly TaskCompletionSource _streamsEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    // Set when the server stops. From then on, every streaming call is aborted.
    private volatile StopReason? _stopReason;

    public GrpcServerMetrics Metrics => metrics;

    public ServerMethodTable Methods => methods;

    public ICallGate Gate => gate;

    public CallRecorder Recorder => options.Recorder;

    /// <summary>The streaming calls that are open.</summary>
    public ICollection<ServerCall> Streams => _streams.Keys;

    public IRequestRouter Open(ClientConnection client, IRequestRouter? http) => new CallRouter(this, client, http);

    /// <summary>Starts a call on the thread that reads its connection. A quick call whose request has arrived runs on that thread until it
    /// first waits; any other call moves to the thread pool.</summary>
    public void Start(StreamCall call)
    {
        if (!call.TryCount())
            Finish(call, GrpcStatus.FromEtcdError(call.WhyNoSession(EtcdError.TooManyCalls)));
        else if (call.Method.IsQuick is { } isQuick && call.TryTakeMessage(options.MaxReceiveMessageBytes) && isQuick(call.Message.Span))
            RunHandler(call);
        else
            call.RunInPool();
    }

    /// <summary>Runs a call that may have to wait for its request.</summary>
    public async Task RunAsync(StreamCall call)
    {
        try
        {
            if (call.Method.IsStreaming)
                AddStream(call);
            if (!call.Method.HasSingleRequest || !call.TryTakeMessage(options.MaxReceiveMessageBytes))
            {
                call.OpenRequest(options.MaxReceiveMessageBytes);
                if (call.Method.HasSingleRequest && !await call.ReadSingleAsync(options.HeaderTimeout))
                {
                    Finish(call, CallStatus.NoRequestMessage);
                    return;
                }
            }
        }
        catch (Exception problem)
        {
            Finish(call, StatusOf(call, problem));
            return;
        }
        RunHandler(call);
    }

    /// <summary>Ends a call with what its handler returned or threw.</summary>
    public void FinishWith(StreamCall call, ConfiguredValueTaskAwaitable<GrpcStatus>.ConfiguredValueTaskAwaiter handling)
    {
        GrpcStatus status;
        try
        {
            status = handling.GetResult();
        }
        catch (Exception problem)
        {
            status = StatusOf(call, problem);
        }
        Finish(call, status);
    }

    /// <summary>Aborts all streaming calls, including any that start later, and waits until they have finished.</summary>
    public Task StopStreamsAsync(GrpcStatus reason, CancellationToken cancellationToken)
    {
        _stopReason = new StopReason(reason);
        foreach (ServerCall stream in Streams)
            stream.Abort(reason);
        if (_streams.IsEmpty)
            _streamsEnded.TrySetResult();
        return _streamsEnded.Task.WaitAsync(cancellationToken);
    }

    private void RunHandler(StreamCall call)
    {
        GrpcStatus status;
        try
        {
            status = call.IsWhole && !call.TryHoldMessage(call.Message.Length)
                ? call.WhyNoSession(EtcdError.TooManyLargeRequests)
                : gate.Enter(call);
            if (status.IsOk)
            {
                call.Start();
                ValueTask<GrpcStatus> handling = call.Method.Handler(call);
                if (!handling.IsCompleted)
                {
                    call.FinishAfter(handling);
                    return;
                }
                status = handling.GetAwaiter().GetResult();
            }
            else if (gate.Delay(status) is { } later)
            {
                call.FinishAfter(later);
                return;
            }
        }
        catch (Exception problem)
        {
            status = StatusOf(call, problem);
        }
        Finish(call, status);
    }

    private void Finish(StreamCall call, GrpcStatus status)
    {
        if (call.Method.IsStreaming)
            RemoveStream(call);
        call.Close(status);
    }

    private GrpcStatus StatusOf(StreamCall call, Exception problem)
    {
        if (CallStatus.Of(problem, call.StatusOfCancellation()) is { } status)
            return status;
        if (problem is IOException)
            return CallStatus.Canceled; // Reading the request failed: the client is gone or too slow, so it will not read this status.
        logger.Error("a call failed unexpectedly", ("method", call.Method.Path), ("error", problem.ToString()));
        if (problem is Foundation.InvariantException broken)
            options.InvariantFailed?.Invoke(broken);
        return CallStatus.Broken;
    }

    private void AddStream(ServerCall call)
    {
        _streams.TryAdd(call, true);
        // The stop reason is read after the stream is added, so either the stop sees this stream or this code sees the stop.
        if (_stopReason is { } reason)
            call.Abort(reason.Status);
    }

    private void RemoveStream(ServerCall call)
    {
        if (_streams.TryRemove(call, out _) && _stopReason is not null && _streams.IsEmpty)
            _streamsEnded.TrySetResult();
    }

    private sealed record StopReason(GrpcStatus Status);
}
