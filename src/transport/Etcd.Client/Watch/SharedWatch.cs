using System.Threading.Channels;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>One watch of a <see cref="SharedWatchStream"/>, with the responses that its reader has not taken yet.</summary>
internal sealed class SharedWatch(SharedWatchStream stream) : IStreamCall<WatchRequest, WatchResponse>
{
    private const int MaxBacklogBytes = 1 << 20;

    // About what the objects of a response or an event take in memory, besides keys and values.
    private const int OverheadBytes = 256;

    private readonly Channel<(WatchResponse Response, int Bytes)> _backlog =
        Channel.CreateUnbounded<(WatchResponse, int)>(new UnboundedChannelOptions { SingleReader = true });
    private long _backlogBytes;
    private Exception? _problem;

    /// <summary>The server's id; null until it has created the watch. Guarded by the stream's lock.</summary>
    public long? Id { get; set; }

    /// <summary>The stream has dropped this watch because its reader was too slow. The backlog is complete up to its last response.</summary>
    public bool HasOverflowed { get; private set; }

    /// <param name="message">The request that creates the watch. No other may follow.</param>
    public ValueTask WriteAsync(WatchRequest message, CancellationToken cancellationToken)
    {
        stream.Create(this, message);
        return ValueTask.CompletedTask;
    }

    public ValueTask CompleteWritesAsync() => ValueTask.CompletedTask;

    public async ValueTask<WatchResponse?> ReadAsync(CancellationToken cancellationToken)
    {
        if (await _backlog.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false)
            && _backlog.Reader.TryRead(out (WatchResponse Response, int Bytes) next))
        {
            Interlocked.Add(ref _backlogBytes, -next.Bytes);
            return next.Response;
        }
        return _problem switch
        {
            null => null,
            // A copy for each reader, because throwing an exception changes it.
            RpcException call => throw new RpcException(call.Status, call.InnerException ?? call) { Endpoint = call.Endpoint, Fix = call.Fix },
            _ => throw _problem,
        };
    }

    public ValueTask DisposeAsync()
    {
        stream.Leave(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Adds a response to the backlog. Never waits and never runs the reader's code.</summary>
    public void Deliver(WatchResponse response)
    {
        int bytes = response.CalculateSize() + (OverheadBytes * (response.Events.Count + 1));
        HasOverflowed = Interlocked.Add(ref _backlogBytes, bytes) - bytes > MaxBacklogBytes;
        _backlog.Writer.TryWrite((response, bytes));
    }

    /// <param name="problem">Thrown to the reader after the backlog; null for an end without an error.</param>
    public void End(Exception? problem)
    {
        _problem = problem;
        _backlog.Writer.TryComplete();
    }
}
