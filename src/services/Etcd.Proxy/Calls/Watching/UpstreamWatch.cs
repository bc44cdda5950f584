using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Metadata = Etcd.Grpc.Metadata;

namespace Etcd.Proxy.Calls.Watching;

/// <summary>One watch at a member, on a stream of its own, and the clients' watches that it serves. When the stream breaks, another one goes on
/// after what was sent last, so clients notice nothing.</summary>
/// <param name="shared">Takes the watches that this one loses.</param>
/// <param name="request">What the member is asked for.</param>
/// <param name="headers">In whose name.</param>
/// <param name="group">The key under which further clients find it; null if it serves only one.</param>
internal sealed class UpstreamWatch(SharedWatches shared, WatchCreateRequest request, Metadata headers, string? group)
{
    public const string Path = "/etcdserverpb.Watch/Watch";

    /// <summary>Members that have lost their leader, one after the other, before a client that insists on one hears of it.</summary>
    private const int MaxLeaderless = 3;

    private static readonly TimeSpan s_pauseBeforeResume = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    // A stream takes one writer at a time.
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly Lock _lock = new();
    private readonly List<ClientWatch> _watches = [];
    private volatile IStreamCall<RawMessage, RawMessage>? _stream;
    // Highest known revision of the store: a watch that joins gets only what comes after it.
    private long _position;
    // First revision of a new stream; 0: from the current one.
    private long _nextRevision = request.StartRevision;
    private bool _isOver;

    public string? Group => group;

    public WatchCreateRequest Request => request;

    public Metadata Headers => headers;

    /// <summary>Completes when the member has accepted the watch or refused it, or no client wants it any more.</summary>
    public Task Started => _started.Task;

    public bool IsOver
    {
        get
        {
            lock (_lock)
                return _isOver;
        }
    }

    public long Position
    {
        get
        {
            lock (_lock)
                return _position;
        }
    }

    /// <summary>Begins with its first watch.</summary>
    /// <param name="isKnown">The client has been told already that its watch exists.</param>
    public void Start(ClientWatch first, bool isKnown = false)
    {
        _watches.Add(first);
        if (isKnown)
            _started.TrySetResult();
        if (first.MoveTo(this))
            _ = RunAsync();
        else
            Leave(first);
    }

    /// <returns>False if this watch is over, or has told already what the other one is still to hear.</returns>
    public bool TryJoin(ClientWatch watch)
    {
        lock (_lock)
        {
            if (_isOver || _position >= watch.NextRevision)
                return false;
            _watches.Add(watch);
        }
        if (!watch.MoveTo(this))
            Leave(watch);
        return true;
    }

    public void Leave(ClientWatch watch)
    {
        lock (_lock)
        {
            if (!_watches.Remove(watch) || _isOver)
                return;
            if (_watches.Count > 0)
            {
                shared.Joined.Decrement();
                return;
            }
            _isOver = true;
        }
        shared.Forget(this);
        _started.TrySetResult();
        _stopping.Cancel();
    }

    /// <summary>Asks the member to say how far it is. It may stay silent.</summary>
    public async Task RequestProgressAsync()
    {
        await _writing.WaitAsync();
        try
        {
            if (_stream is { } stream)
                await stream.WriteAsync(Encode(new WatchRequest { ProgressRequest = new WatchProgressRequest() }), _stopping.Token);
        }
        catch (Exception problem) when (problem is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            // The stream has just broken; the client will ask again.
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task RunAsync()
    {
        GrpcStatus? failure = null;
        try
        {
            for (int leaderless = 0; failure is null;)
            {
                try
                {
                    if (!await FollowAsync())
                        break;
                    leaderless = 0;
                }
                catch (RpcException problem)
                {
                    // Compat: Go's client takes these two for a passing state of the cluster and everything else for an answer.
                    bool isPassing = problem.Status.Code is StatusCode.Unavailable or StatusCode.Internal;
                    leaderless = problem.Status.Message == EtcdError.NoLeader.Message ? leaderless + 1 : 0;
                    if (!isPassing || leaderless == MaxLeaderless)
                        failure = problem.Status;
                }
                if (failure is null)
                    await Task.Delay(s_pauseBeforeResume, _stopping.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // No client is left.
        }
        catch (Exception problem)
        {
            failure = new GrpcStatus(StatusCode.Internal, $"the watch at the member failed: {problem.Message}");
        }
        End(failure);
    }

    /// <summary>Opens a stream and passes on its responses.</summary>
    /// <returns>False if the member has ended the watch; true if only the stream has ended.</returns>
    private async Task<bool> FollowAsync()
    {
        await using IStreamCall<RawMessage, RawMessage> stream = await shared.Upstream.OpenAsync(Path, headers, _stopping.Token);
        WatchCreateRequest create = request.Clone();
        create.StartRevision = _nextRevision;
        await stream.WriteAsync(Encode(new WatchRequest { CreateRequest = create }), _stopping.Token);
        _stream = stream;
        try
        {
            while (await stream.ReadAsync(_stopping.Token) is { } message)
            {
                WatchNews news = shared.Translate(WatchNews.Read(message.Bytes));
                await PassAsync(news);
                if (news.IsCanceled)
                    return false;
            }
            return true;
        }
        finally
        {
            _stream = null;
        }
    }

    private async ValueTask PassAsync(WatchNews news)
    {
        if (news.IsCreated && _started.Task.IsCompleted)
        {
            if (!news.IsCanceled)
                return; // The watch continues; its clients did not notice the break.
            news = WatchNews.Of(new WatchResponse { Header = news.ToResponse().Header, Canceled = true, CancelReason = news.ToResponse().CancelReason });
        }
        Advance(news);
        if (news.IsCanceled)
            Close(); // Before any client is told, so that no new one joins a watch that has ended.
        if (group is null || news.IsCreated)
        {
            foreach (ClientWatch watch in Snapshot())
                await watch.TellAsync(news, _stopping.Token);
        }
        else
        {
            Broadcast(news);
        }
        _started.TrySetResult();
    }

    private void Advance(WatchNews news)
    {
        lock (_lock)
            _position = Math.Max(_position, news.StoreRevision);
        if (news.HasEvents)
            _nextRevision = news.LastRevision + 1;
        else if (news.IsCreated ? _nextRevision == 0 : news.IsProgress && news.WatchId == 0)
            _nextRevision = Math.Max(_nextRevision, news.StoreRevision + 1);
    }

    /// <summary>Sends to all clients at the same time. One that is too slow gets a watch of its own.</summary>
    private void Broadcast(WatchNews news)
    {
        List<ClientWatch> slow = [];
        lock (_lock)
        {
            if (news.HasEvents)
                shared.SharedEvents.Add(Math.Max(0, _watches.Count - 1));
            foreach (ClientWatch watch in _watches)
            {
                if (!watch.TryTell(news))
                    slow.Add(watch);
            }
        }
        foreach (ClientWatch watch in slow)
        {
            shared.ContinueAlone(watch, this);
            Leave(watch);
        }
    }

    private ClientWatch[] Snapshot()
    {
        lock (_lock)
            return [.. _watches];
    }

    private void End(GrpcStatus? failure)
    {
        Close();
        _started.TrySetResult();
        if (failure is { } status)
            Array.ForEach(Snapshot(), watch => watch.Stream.End(status));
    }

    /// <summary>No client may join any more.</summary>
    private void Close()
    {
        lock (_lock)
        {
            if (!_isOver && _watches.Count > 1)
                shared.Joined.Add(1 - _watches.Count);
            _isOver = true;
        }
        shared.Forget(this);
    }

    private static RawMessage Encode(WatchRequest request) => new(request.ToByteArray());
}
