using Etcd.Client;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Proxy.Calls;

/// <summary>Knows whether a caller without a token may read every key, which is when the cache may respond in a member's place.</summary>
/// <remarks>It keeps a watch of all keys open, with filters that leave no event. A member cancels that watch when the right ends, for
/// example because authentication is switched on. Thread-safe.</remarks>
internal sealed class OpenReading(Upstream upstream, KeySpace? keys, TimeProvider clock) : IDisposable
{
    /// <summary>Each rejected attempt is a line in the member's audit log.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private Task<bool> _created = Task.FromResult(false);
    private Task _ended = Task.CompletedTask;
    private long? _triedAt;

    public async ValueTask<bool> IsAllowedAsync(CancellationToken cancellationToken)
    {
        (Task<bool> created, Task ended) = Begin();
        return await created.WaitAsync(cancellationToken) && !ended.IsCompleted;
    }

    public void Dispose() => _stopping.Cancel();

    private (Task<bool> Created, Task Ended) Begin()
    {
        lock (_lock)
        {
            if (_ended.IsCompleted && (_triedAt is not { } last || clock.GetElapsedTime(last) >= s_pause))
            {
                var created = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
                var ended = new TaskCompletionSource();
                (_triedAt, _created, _ended) = (clock.GetTimestamp(), created.Task, ended.Task);
                _ = WatchAsync(created, ended);
            }
            return (_created, _ended);
        }
    }

    private async Task WatchAsync(TaskCompletionSource<bool> created, TaskCompletionSource ended)
    {
        ByteString all = ByteString.CopyFrom(0);
        var create = new WatchCreateRequest
        {
            Key = keys?.Inner(ByteString.Empty) ?? all,
            RangeEnd = keys?.InnerEnd(all) ?? all,
            Filters = { WatchCreateRequest.Types.FilterType.Noput, WatchCreateRequest.Types.FilterType.Nodelete },
        };
        try
        {
            await using IStreamCall<RawMessage, RawMessage> stream = await upstream.OpenAsync("/etcdserverpb.Watch/Watch", [], _stopping.Token);
            await stream.WriteAsync(new RawMessage(new WatchRequest { CreateRequest = create }.ToByteArray()), _stopping.Token);
            while (await stream.ReadAsync(_stopping.Token) is { } response && !WatchResponse.Parser.ParseFrom(response.Bytes.Span).Canceled)
                created.TrySetResult(true);
            // Closing the stream takes time, in which the right has already ended.
            ended.SetResult();
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            // The members then respond to each read themselves.
        }
        finally
        {
            ended.TrySetResult();
            created.TrySetResult(false);
        }
    }
}
