namespace Etcd.Http.Http2;

/// <summary>Decides whether a client pings too often, with grpc-go's rules.</summary>
/// <remarks>A ping is a strike if it comes sooner than the minimum time after the last one, or, while no request is open, sooner
/// than two hours. The third strike ends the connection. Sending an answer to the client forgives its strikes, because a
/// client may ping to measure a connection in use. Under the connection's gate.</remarks>
internal sealed class PingPolicy(TimeSpan minTime, TimeProvider clock)
{
    private const int MaxStrikes = 2;
    private static readonly TimeSpan s_minTimeWithoutRequests = TimeSpan.FromHours(2);

    private long? _lastPingAt;
    private int _strikes;

    /// <summary>Counts one ping that has arrived now.</summary>
    /// <param name="sentAnswers">Whether a part of an answer was sent since the last ping.</param>
    /// <returns>False if the connection must end.</returns>
    public bool Allow(bool hasRequests, bool sentAnswers)
    {
        if (minTime == TimeSpan.Zero)
            return true;
        long now = clock.GetTimestamp();
        TimeSpan sinceLast = _lastPingAt is { } last ? clock.GetElapsedTime(last, now) : TimeSpan.MaxValue;
        _lastPingAt = now;
        if (sentAnswers)
        {
            _strikes = 0;
            return true;
        }
        if (sinceLast < (hasRequests ? minTime : s_minTimeWithoutRequests))
            _strikes++;
        return _strikes <= MaxStrikes;
    }
}
