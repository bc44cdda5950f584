namespace Etcd.Proxy.Calls.Watching;

/// <summary>One watch of a client: what is still to be sent, and from which upstream watch.</summary>
/// <remarks>Only the <see cref="UpstreamWatch"/> that it belongs to sends it responses, so that they stay in order.</remarks>
internal sealed class ClientWatch(ClientWatchStream stream, long id, bool wantsProgress)
{
    private readonly Lock _lock = new();
    private UpstreamWatch? _source;
    private bool _hasLeft;

    public ClientWatchStream Stream => stream;

    public long Id => id;

    /// <summary>Events before it are known to the client, or happened before its watch began; 0: not begun.</summary>
    public long NextRevision { get; set; }

    public UpstreamWatch? Source
    {
        get
        {
            lock (_lock)
                return _source;
        }
    }

    /// <summary>Moves the watch to another source.</summary>
    /// <returns>False if its client does not want it any more.</returns>
    public bool MoveTo(UpstreamWatch source)
    {
        lock (_lock)
        {
            _source = source;
            return !_hasLeft;
        }
    }

    /// <summary>Ends it; after this, only responses that are being sent reach the client.</summary>
    public void Leave()
    {
        lock (_lock)
            _hasLeft = true;
        _source?.Leave(this);
    }

    /// <returns>False if the client is too slow to be told now.</returns>
    public bool TryTell(WatchNews news)
    {
        if (Select(news) is not { } selected)
            return true;
        // A progress notice says that nothing happened; with a full queue it is left out.
        if (!stream.TrySend(IdFor(selected), selected.Body))
            return selected.IsProgress;
        TakeNote(selected);
        return true;
    }

    /// <summary>Waits while the client is slow.</summary>
    public async ValueTask TellAsync(WatchNews news, CancellationToken cancellationToken)
    {
        if (Select(news) is not { } selected)
            return;
        await stream.SendAsync(IdFor(selected), selected.Body, cancellationToken);
        TakeNote(selected);
    }

    private long IdFor(WatchNews news) => news is { IsCreated: true, IsCanceled: true } ? ClientWatchStream.NoId : id;

    /// <returns>The part that is new to the client; null for nothing.</returns>
    private WatchNews? Select(WatchNews news)
    {
        if (news is { IsProgress: true, WatchId: ClientWatchStream.NoId })
        {
            stream.OnProgress(this, news);
            return null;
        }
        if (news.IsProgress)
            return wantsProgress && news.StoreRevision >= NextRevision - 1 ? news : null;
        return news.HasEvents && news.LastRevision < NextRevision ? null : news.Since(NextRevision);
    }

    private void TakeNote(WatchNews news)
    {
        if (news.HasEvents)
            NextRevision = news.LastRevision + 1;
        else if (news.IsCreated && NextRevision == 0)
            NextRevision = news.StoreRevision + 1;
        if (news is { IsCreated: true, IsCanceled: true })
            stream.Forget(this); // Refused: the id was never taken.
    }
}
