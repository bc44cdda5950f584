namespace Etcd.Http.Http2;

/// <summary>Ends a connection whose client leaves a frame or a header block unfinished, or does not answer when asked whether it is still there.</summary>
internal sealed class ConnectionWatch : IDisposable
{
    private readonly HttpLimits _limits;
    private readonly TimeProvider _clock;
    private readonly Action _ask;
    private readonly Action<string> _end;
    private readonly ITimer _timer;
    private long _receivedAt;
    private long _unfinishedSince; // 0: nothing is unfinished.
    private volatile bool _watchesUnfinished;
    private volatile bool _hasAsked;

    /// <param name="ask">Sends a ping.</param>
    /// <param name="end">Ends the connection for the reason given.</param>
    public ConnectionWatch(HttpLimits limits, TimeProvider clock, Action ask, Action<string> end)
    {
        (_limits, _clock, _ask, _end) = (limits, clock, ask, end);
        _receivedAt = clock.GetTimestamp();
        _timer = clock.CreateTimer(static watch => ((ConnectionWatch)watch!).Look(), this, limits.KeepAliveInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Bytes have arrived.</summary>
    /// <param name="isUnfinished">They end in the middle of a frame or of a header block.</param>
    /// <param name="tookFrames">The frame or header block that was unfinished before is complete now.</param>
    public void Received(bool isUnfinished, bool tookFrames)
    {
        long now = _clock.GetTimestamp();
        Volatile.Write(ref _receivedAt, now);
        _hasAsked = false;
        if (!isUnfinished)
        {
            Volatile.Write(ref _unfinishedSince, 0);
            return;
        }
        if (_unfinishedSince == 0 || tookFrames)
            Volatile.Write(ref _unfinishedSince, now);
        if (_watchesUnfinished)
            return;
        _watchesUnfinished = true;
        _timer.Change(_limits.HeaderTimeout, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        TimeSpan next = Timeout.InfiniteTimeSpan;
        _watchesUnfinished = false;
        if (Volatile.Read(ref _unfinishedSince) is not 0 and var since)
        {
            next = _limits.HeaderTimeout - _clock.GetElapsedTime(since);
            if (next <= TimeSpan.Zero)
            {
                _end($"it did not finish a frame or a header block within {_limits.HeaderTimeout.TotalSeconds} s");
                return;
            }
            _watchesUnfinished = true;
        }
        if (_limits.KeepAliveInterval != Timeout.InfiniteTimeSpan)
        {
            TimeSpan patience = _hasAsked ? _limits.KeepAliveInterval + _limits.KeepAliveTimeout : _limits.KeepAliveInterval;
            TimeSpan left = patience - _clock.GetElapsedTime(Volatile.Read(ref _receivedAt));
            if (left <= TimeSpan.Zero)
            {
                if (_hasAsked)
                {
                    _end($"it did not answer a ping within {_limits.KeepAliveTimeout.TotalSeconds} s");
                    return;
                }
                _hasAsked = true;
                _ask();
                left = _limits.KeepAliveTimeout;
            }
            next = next == Timeout.InfiniteTimeSpan || left < next ? left : next;
        }
        _timer.Change(next, Timeout.InfiniteTimeSpan);
    }
}
