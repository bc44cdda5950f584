using System.Buffers;
using System.Threading.Channels;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;

namespace Etcd.Proxy.Calls.Watching;

/// <summary>One Watch call of a client: reads its requests, and writes the responses of its watches.</summary>
internal sealed class ClientWatchStream(SharedWatches shared, ServerCall call)
{
    /// <summary>The watch id in responses about a refused watch, or about all watches of a stream.</summary>
    public const long NoId = -1;

    private const int WatchIdField = 2;

    /// <summary>Responses that wait for a slow client. Most are shared with other streams.</summary>
    private const int MaxQueued = 256;

    /// <summary>Responses are collected up to this size before they are sent.</summary>
    private const int FlushBytes = 64 * 1024;

    private readonly Channel<(long WatchId, ReadOnlyMemory<byte> Body)> _queue =
        Channel.CreateBounded<(long, ReadOnlyMemory<byte>)>(new BoundedChannelOptions(MaxQueued) { SingleReader = true });
    private readonly Lock _lock = new();
    private readonly Dictionary<long, ClientWatch> _watches = [];
    // Whose progress is awaited before the client hears of it.
    private readonly HashSet<ClientWatch> _unheard = [];
    private long _commonRevision;
    private long _nextId;

    public async ValueTask<GrpcStatus> RunAsync()
    {
        Task reading = ReadAsync();
        GrpcStatus end = CallStatus.Canceled;
        try
        {
            while (await _queue.Reader.WaitToReadAsync(call.CancellationToken))
                await SendQueuedAsync();
            return GrpcStatus.Ok;
        }
        catch (RpcException refusal)
        {
            end = refusal.Status;
            throw;
        }
        finally
        {
            // The reader may be waiting for the client; the call must outlive it. It may also be about to begin one more watch.
            if (!reading.IsCompleted)
                call.Abort(end);
            await reading;
            Array.ForEach(Watches(), static watch => watch.Leave());
        }
    }

    /// <returns>False if too much waits already.</returns>
    public bool TrySend(long watchId, ReadOnlyMemory<byte> body) => _queue.Writer.TryWrite((watchId, body));

    /// <summary>Waits while the queue is full. Does nothing if the call is about to end.</summary>
    public async ValueTask SendAsync(long watchId, ReadOnlyMemory<byte> body, CancellationToken cancellationToken)
    {
        try
        {
            await _queue.Writer.WriteAsync((watchId, body), cancellationToken);
        }
        catch (ChannelClosedException)
        {
            // Ended from outside a moment ago.
        }
    }

    /// <summary>Ends the call from outside, after what it still has to send. Thread-safe.</summary>
    public void End(GrpcStatus status) => _queue.Writer.TryComplete(new RpcException(status));

    public void Forget(ClientWatch watch)
    {
        lock (_lock)
            _watches.Remove(watch.Id);
    }

    /// <summary>The member of one watch has said how far it is. When all have, the client is told how far all are.</summary>
    public void OnProgress(ClientWatch watch, WatchNews news)
    {
        lock (_lock)
        {
            if (!_unheard.Remove(watch))
                return;
            _commonRevision = Math.Min(_commonRevision, news.StoreRevision);
            if (_unheard.Count > 0)
                return;
        }
        ResponseHeader header = news.ToResponse().Header;
        header.Revision = _commonRevision;
        TrySend(NoId, WatchNews.Of(new WatchResponse { Header = header }).Body);
    }

    private async ValueTask SendQueuedAsync()
    {
        int unsentBytes = 0;
        while (_queue.Reader.TryRead(out (long WatchId, ReadOnlyMemory<byte> Body) response))
        {
            int idBytes = WireWriter.OptionalSize(WatchIdField, response.WatchId);
            IBufferWriter<byte> output = call.StartMessage(idBytes + response.Body.Length);
            new WireWriter(output.GetSpan(idBytes)[..idBytes]).WriteOptional(WatchIdField, response.WatchId);
            output.Advance(idBytes);
            output.Write(response.Body.Span);
            unsentBytes += response.Body.Length;
            if (unsentBytes < FlushBytes)
                continue;
            await call.FlushAsync();
            unsentBytes = 0;
        }
        await call.FlushAsync();
    }

    private async Task ReadAsync()
    {
        try
        {
            // A client that has closed its side of the stream keeps its watches; they end with the call.
            while (await call.ReadAsync())
                await HandleAsync(call.Parse(WatchRequest.Parser));
        }
        catch (Exception failure)
        {
            _queue.Writer.TryComplete(failure); // Thrown again by the writer, which is what ends the call.
        }
    }

    private async Task HandleAsync(WatchRequest request)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                await CreateAsync(request.CreateRequest);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                await CancelAsync(request.CancelRequest.WatchId);
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                await RequestProgressAsync();
                break;
        }
    }

    /// <summary>One after the other: clients take the answers in the order of their requests.</summary>
    private async Task CreateAsync(WatchCreateRequest request)
    {
        ClientWatch? watch = null;
        lock (_lock)
        {
            long id = request.WatchId;
            if (id == 0)
            {
                while (_watches.ContainsKey(_nextId))
                    _nextId++;
                id = _nextId++;
            }
            if (!_watches.ContainsKey(id))
                _watches[id] = watch = new ClientWatch(this, id, request.ProgressNotify);
        }
        if (watch is null)
        {
            await RefuseAsync(EtcdError.DuplicateWatchId);
            return;
        }
        try
        {
            await shared.StartAsync(watch, request, call);
        }
        catch (RpcException refusal)
        {
            Forget(watch);
            await RefuseAsync(refusal.Status.ToString());
        }
    }

    private ValueTask RefuseAsync(string reason) =>
        SendAsync(NoId, WatchNews.Of(new WatchResponse { Header = new ResponseHeader(), Created = true, Canceled = true, CancelReason = reason }).Body, call.CancellationToken);

    private async Task CancelAsync(long id)
    {
        ClientWatch? watch;
        lock (_lock)
        {
            if (!_watches.Remove(id, out watch))
                return; // Compat: no response.
            _unheard.Remove(watch);
        }
        watch.Leave();
        var header = new ResponseHeader { Revision = Math.Max(0, watch.NextRevision - 1) };
        await SendAsync(id, WatchNews.Of(new WatchResponse { Header = header, Canceled = true }).Body, call.CancellationToken);
    }

    private async Task RequestProgressAsync()
    {
        ClientWatch[] all = Watches();
        lock (_lock)
        {
            _commonRevision = long.MaxValue;
            _unheard.Clear();
            _unheard.UnionWith(all);
        }
        foreach (UpstreamWatch source in all.Select(static watch => watch.Source).OfType<UpstreamWatch>().Distinct())
            await source.RequestProgressAsync();
    }

    private ClientWatch[] Watches()
    {
        lock (_lock)
            return [.. _watches.Values];
    }
}
