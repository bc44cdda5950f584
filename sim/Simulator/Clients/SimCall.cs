using System.Buffers;
using Etcd.Api;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Google.Protobuf;

namespace Etcd.Simulation.Clients;

/// <summary>A gRPC call without HTTP/2, in the member's process. It passes the gate, the pipeline and the handler.</summary>
/// <param name="deliver">Gets each response message.</param>
internal sealed class SimCall(EtcdApi api, ClientConnection connection, string method, Action<ReadOnlyMemory<byte>> deliver)
    : ServerCall, IDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Queue<byte[]?> _requests = new();
    private TaskCompletionSource? _arrival;
    private ArrayBufferWriter<byte>? _response;
    private int _responseBytes;
    private byte[]? _request;
    private GrpcStatus? _aborted;

    public override ServerMethod Method { get; } =
        api.Methods.TryFind($"/{PackageOf(method)}.{method}", out ServerMethod? found) ? found : throw new ArgumentException(method);

    public override ClientConnection Connection => connection;

    public override CancellationToken CancellationToken => _end.Token;

    public override ReadOnlyMemory<byte> Message => _request;

    /// <summary>Without a token, the certificate names the caller.</summary>
    public string? Token { get; init; }

    /// <summary>Completes when the client has read what was flushed.</summary>
    public required Func<Task> ReadByClientAsync { get; init; }

    public required Func<ulong> AppliedIndex { get; init; }

    /// <summary>The member's index before it has checked the rights for the message that is being delivered.</summary>
    public int MessageSince { get; private set; }

    /// <summary>The same for the next message, or for the status. That check follows the start of the last message and the last flush.
    /// A watch may wait for its client between the check and the message, so its flushes do not count.</summary>
    public int NextSince { get; private set; }

    public bool HasEnded { get; private set; }

    /// <param name="request">Null ends the client's side of the stream.</param>
    public void Send(IMessage? request)
    {
        _requests.Enqueue(request?.ToByteArray());
        _arrival?.TrySetResult();
    }

    public async Task<GrpcStatus> RunAsync()
    {
        GrpcStatus status;
        NextSince = (int)AppliedIndex();
        try
        {
            if (Method.HasSingleRequest)
                await ReadAsync();
            status = api.Gate.Enter(this) is { IsOk: false } rejection ? rejection : await Method.Handler(this);
            if (status.IsOk)
                EndMessage();
        }
        catch (Exception failure) when (CallStatus.Of(failure, _aborted ?? CallStatus.Canceled) is { } known)
        {
            status = known;
        }
        finally
        {
            HasEnded = true;
            ReleaseMemory();
        }
        api.Recorder.Record(this, status);
        return status;
    }

    public override string? GetHeader(string name) => name == "token" ? Token : null;

    public override async ValueTask<bool> ReadAsync()
    {
        while (!_requests.TryDequeue(out _request))
        {
            CancellationToken.ThrowIfCancellationRequested();
            _arrival = new TaskCompletionSource();
            await _arrival.Task;
        }
        return _request is not null;
    }

    public override IBufferWriter<byte> StartMessage(int messageBytes)
    {
        EndMessage();
        (MessageSince, NextSince) = (NextSince, (int)AppliedIndex());
        _responseBytes = messageBytes;
        ResponseBytes += messageBytes;
        return _response = new ArrayBufferWriter<byte>(messageBytes + 1);
    }

    public override async ValueTask FlushAsync()
    {
        if (_response?.WrittenCount >= _responseBytes)
            EndMessage();
        await ReadByClientAsync();
        if (method != "Watch/Watch")
            NextSince = (int)AppliedIndex();
        CancellationToken.ThrowIfCancellationRequested();
    }

    public override void Abort(GrpcStatus status)
    {
        if (HasEnded)
            return;
        _aborted ??= status;
        _end.Cancel();
        _arrival?.TrySetResult();
    }

    public void Dispose() => _end.Dispose();

    private static string PackageOf(string method) => method.Split('/')[0] switch
    {
        "Lock" => "v3lockpb",
        "Election" => "v3electionpb",
        "History" => "historypb",
        _ => "etcdserverpb",
    };

    private void EndMessage()
    {
        if (_response is null)
            return;
        if (_response.WrittenCount != _responseBytes)
            throw new InvalidOperationException($"{Route} announced {_responseBytes} bytes, and wrote {_response.WrittenCount}");
        deliver(_response.WrittenMemory);
        _response = null;
    }
}
