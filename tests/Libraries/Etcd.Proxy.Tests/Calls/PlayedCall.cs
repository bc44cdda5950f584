using System.Buffers;
using System.Threading.Channels;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Google.Protobuf;

namespace Etcd.Proxy.Tests.Calls;

/// <summary>A client's streaming call without a network: the test writes requests and reads responses.</summary>
internal class PlayedCall<TResponse> : ServerCall
    where TResponse : IMessage<TResponse>
{
    // A handler that waits for a request continues inside Send, so the test's next step cannot overtake it.
    private readonly Channel<byte[]> _requests = Channel.CreateUnbounded<byte[]>(new() { AllowSynchronousContinuations = true });
    private readonly Channel<TResponse> _responses = Channel.CreateUnbounded<TResponse>();
    private readonly CancellationTokenSource _over = new();
    private readonly TaskCompletionSource _mayFlush = new();
    private readonly Dictionary<string, string> _headers;
    private readonly List<ArrayBufferWriter<byte>> _unsent = [];
    private readonly MessageParser<TResponse> _parser;
    private byte[] _message = [];

    /// <param name="isSlow">Takes nothing until <see cref="Wake"/>.</param>
    public PlayedCall(ServerMethod method, MessageParser<TResponse> responses, string token = "", bool isSlow = false)
    {
        _parser = responses;
        _headers = token.Length > 0 ? new(StringComparer.Ordinal) { ["token"] = token } : [];
        Method = method;
        if (!isSlow)
            Wake();
        Ended = RunAsync();
    }

    public Task<GrpcStatus> Ended { get; }

    public override ReadOnlyMemory<byte> Message => _message;

    public override ClientConnection Connection { get; } = new();

    public override CancellationToken CancellationToken => _over.Token;

    public override ServerMethod Method { get; }

    public void Wake() => _mayFlush.TrySetResult();

    public void Leave() => _over.Cancel();

    public void Send(IMessage request) => _requests.Writer.TryWrite(request.ToByteArray());

    public async Task<TResponse> NextAsync() => await _responses.Reader.ReadAsync(TestContext.Current.CancellationToken);

    public override string? GetHeader(string name) => _headers.GetValueOrDefault(name);

    public override async ValueTask<bool> ReadAsync()
    {
        // With a token of its own, the channel would continue on another thread.
        _message = await _requests.Reader.ReadAsync(CancellationToken.None).AsTask().WaitAsync(_over.Token);
        return true;
    }

    public override IBufferWriter<byte> StartMessage(int messageBytes)
    {
        _unsent.Add(new ArrayBufferWriter<byte>());
        return _unsent[^1];
    }

    public override async ValueTask FlushAsync()
    {
        await _mayFlush.Task.WaitAsync(_over.Token);
        foreach (ArrayBufferWriter<byte> message in _unsent)
            _responses.Writer.TryWrite(_parser.ParseFrom(message.WrittenSpan));
        _unsent.Clear();
    }

    public override void Abort(GrpcStatus status) => _over.Cancel();

    private async Task<GrpcStatus> RunAsync()
    {
        try
        {
            return await Method.Handler(this);
        }
        catch (RpcException refusal)
        {
            return refusal.Status;
        }
        catch (OperationCanceledException)
        {
            return CallStatus.Canceled;
        }
    }
}
