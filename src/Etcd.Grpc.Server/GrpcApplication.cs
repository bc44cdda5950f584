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
    // Set once the server stops: no stream may live on.
    private volatile StopReason? _stopReason;

    public GrpcServerMetrics Metrics => metrics;

    public ServerMethodTable Methods => methods;

    public ICallGate Gate => gate;

    public CallRecorder Recorder => options.Recorder;

    /// <summary>Streaming calls now open.</summary>
    public ICollection<ServerCall> Streams => _streams.Keys;

    public IRequestRouter Open(ClientConnection client, IRequestRouter? http) => new CallRouter(this, client, http);

    /// <summary>Begins a call on the thread that reads its connection, which most calls leave again as soon as they wait for something.</summary>
    public void Start(StreamCall call)
    {
        if (!call.TryCount())
            Finish(call, GrpcStatus.FromEtcdError(EtcdError.TooManyCalls));
        else if (call.Method.IsQuick is { } isQuick && call.TryTakeMessage(options.MaxReceiveMessageBytes) && isQuick(call.Message.Span))
            Answer(call);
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
        Answer(call);
    }

    /// <summary>Ends a call with what its handler returned or threw.</summary>
    public void FinishWith(StreamCall call, ConfiguredValueTaskAwaitable<GrpcStatus>.ConfiguredValueTaskAwaiter answering)
    {
        GrpcStatus status;
        try
        {
            status = answering.GetResult();
        }
        catch (Exception problem)
        {
            status = StatusOf(call, problem);
        }
        Finish(call, status);
    }

    /// <summary>Ends all streams, also those that begin from now on, and waits until they are gone.</summary>
    public Task StopStreamsAsync(GrpcStatus reason, CancellationToken cancellationToken)
    {
        _stopReason = new StopReason(reason);
        foreach (ServerCall stream in Streams)
            stream.Abort(reason);
        if (_streams.IsEmpty)
            _streamsEnded.TrySetResult();
        return _streamsEnded.Task.WaitAsync(cancellationToken);
    }

    private void Answer(StreamCall call)
    {
        GrpcStatus status;
        try
        {
            status = call.IsWhole && !call.TryHoldMessage(call.Message.Length) ? EtcdError.TooManyLargeRequests : gate.Enter(call);
            if (status.IsOk)
            {
                call.Start();
                ValueTask<GrpcStatus> answering = call.Method.Handler(call);
                if (!answering.IsCompleted)
                {
                    call.FinishAfter(answering);
                    return;
                }
                status = answering.GetAwaiter().GetResult();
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
            return CallStatus.Canceled; // The request's bytes stopped coming: the client is gone or too slow, so nobody reads this status.
        logger.Error("a call failed unexpectedly", ("method", call.Method.Path), ("error", problem.ToString()));
        if (problem is Foundation.InvariantException broken)
            options.InvariantFailed?.Invoke(broken);
        return CallStatus.Broken;
    }

    private void AddStream(ServerCall call)
    {
        _streams.TryAdd(call, true);
        // Looked at after adding: a stop either sees the stream or is seen here.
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
