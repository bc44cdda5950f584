using System.Threading.Channels;
using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>One gRPC stream that carries many watches. It opens with the first and closes with the last.</summary>
/// <remarks>Thread-safe. It resumes nothing: when it breaks, each <see cref="Watcher"/> takes its backlog and then joins the next stream.</remarks>
/// <param name="token">The auth token of the stream. The server checks it again for each new watch.</param>
internal sealed class SharedWatchStream(IConnection connection, string? token)
{
    private static readonly CallOptions s_options = Calls.RequireLeader with { OpeningTimeout = CallAttempts.LongestWait };

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly HashSet<SharedWatch> _watches = [];
    private readonly Dictionary<long, SharedWatch> _byId = [];
    // Only the first has been sent. Compat: Go's gRPC proxy ignores the ids that a client chooses and may answer out of order.
    private readonly Queue<(SharedWatch Watch, WatchRequest Request)> _creating = new();
    // At most one creation, and one cancellation for each watch that the server has created.
    private readonly Channel<WatchRequest> _requests = Channel.CreateUnbounded<WatchRequest>(new UnboundedChannelOptions { SingleReader = true });
    private volatile IStreamCall<WatchRequest, WatchResponse>? _call;

    /// <returns>Null if new watches need a new stream. The watches of this one go on.</returns>
    public SharedWatch? TryJoin(string? currentToken)
    {
        lock (_lock)
        {
            if (_closed.IsCancellationRequested || !ReferenceEquals(token, currentToken)
                || _call is IMemberStream { HasBetterMember: true })
            {
                return null;
            }
            var watch = new SharedWatch(this);
            _watches.Add(watch);
            if (_watches.Count == 1)
            {
                // The stream outlives its first watch, and must not keep that caller's request or trace.
                using (ExecutionContext.SuppressFlow())
                    _ = Task.Run(RunAsync, CancellationToken.None);
            }
            return watch;
        }
    }

    public void Create(SharedWatch watch, WatchRequest request)
    {
        lock (_lock)
        {
            _creating.Enqueue((watch, request));
            if (_creating.Count == 1)
                SendNextCreation();
        }
    }

    public void Leave(SharedWatch watch)
    {
        lock (_lock)
        {
            if (!_watches.Remove(watch))
                return;
            watch.End(problem: null);
            if (_watches.Count == 0)
                Close(problem: null);
            else if (watch.Id is { } id && _byId.Remove(id))
                SendCancellation(id);
        }
    }

    private async Task RunAsync()
    {
        try
        {
            IStreamCall<WatchRequest, WatchResponse> call =
                await connection.OpenStreamAsync(WatchMethods.Watch, s_options, _closed.Token).ConfigureAwait(false);
            await using var closing = call.ConfigureAwait(false);
            _call = call;
            _ = WriteAsync(call);
            while (await call.ReadAsync(_closed.Token).ConfigureAwait(false) is { } response)
                Dispatch(response);
            Close(problem: null);
        }
        catch (Exception problem)
        {
            Close(problem);
        }
    }

    private async Task WriteAsync(IStreamCall<WatchRequest, WatchResponse> call)
    {
        try
        {
            await foreach (WatchRequest request in _requests.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
                await call.WriteAsync(request, _closed.Token).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            // The next read returns the server's reason.
        }
        catch (Exception problem)
        {
            Close(problem);
        }
    }

    private void Dispatch(WatchResponse response)
    {
        lock (_lock)
        {
            if ((response.Created ? FinishCreation(response) : _byId.GetValueOrDefault(response.WatchId)) is not { } watch)
                return;
            watch.Deliver(response);
            if (response.Canceled || watch.HasOverflowed)
                Leave(watch);
        }
    }

    /// <returns>The watch that the response belongs to; null if it has left in the meantime.</returns>
    private SharedWatch? FinishCreation(WatchResponse response)
    {
        SharedWatch? watch = _creating.TryDequeue(out var first) && _watches.Contains(first.Watch) ? first.Watch : null;
        SendNextCreation();
        if (response.Canceled)
            return watch;
        if (watch is null)
            SendCancellation(response.WatchId);
        else
            (watch.Id, _byId[response.WatchId]) = (response.WatchId, watch);
        return watch;
    }

    private void SendNextCreation()
    {
        while (_creating.TryPeek(out var next))
        {
            if (_watches.Contains(next.Watch))
            {
                _requests.Writer.TryWrite(next.Request);
                return;
            }
            _creating.Dequeue();
        }
    }

    private void SendCancellation(long id) => _requests.Writer.TryWrite(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = id } });

    private void Close(Exception? problem)
    {
        lock (_lock)
        {
            foreach (SharedWatch watch in _watches)
                watch.End(problem);
            _watches.Clear();
            _byId.Clear();
            _creating.Clear();
            _requests.Writer.TryComplete();
            _ = _closed.CancelAsync(); // Its callbacks must not run under the lock.
        }
    }
}
