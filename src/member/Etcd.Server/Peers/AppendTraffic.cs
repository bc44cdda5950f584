using Etcd.Protocol.Raft;

namespace Etcd.Server.Peers;

/// <summary>Counts the log's way between members, for <c>/v2/stats</c>. Thread-safe.</summary>
/// <remarks>A follower's latency is the time from an append until the follower has acknowledged one: network, its disk, and back.</remarks>
public sealed class AppendTraffic
{
    private readonly Lock _lock = new();
    private readonly TimeProvider _clock;
    private readonly AppendRate _sent, _received;
    private readonly SortedDictionary<ulong, FollowerLatency> _followers = [];

    internal AppendTraffic(TimeProvider clock)
    {
        _clock = clock;
        _sent = new AppendRate(clock);
        _received = new AppendRate(clock);
        StartedAt = clock.GetUtcNow();
    }

    /// <summary>When the member started.</summary>
    public DateTimeOffset StartedAt { get; }

    /// <summary>Appends that this member sent, in all and per second.</summary>
    public AppendCounts Sent
    {
        get
        {
            lock (_lock)
                return CountsOf(_sent);
        }
    }

    /// <summary>Appends that this member was sent.</summary>
    public AppendCounts Received
    {
        get
        {
            lock (_lock)
                return CountsOf(_received);
        }
    }

    /// <summary>Latencies of those that this member has sent appends to, by id.</summary>
    public IReadOnlyList<FollowerCounts> Followers
    {
        get
        {
            lock (_lock)
                return [.. _followers.Select(static follower => follower.Value.Snapshot(follower.Key))];
        }
    }

    internal void CountSent(Message message)
    {
        if (message.Type != MessageType.App)
            return;
        lock (_lock)
        {
            _sent.Add(message.PayloadBytes());
            FollowerOf(message.To).Sent(_clock.GetTimestamp());
        }
    }

    internal void CountReceived(Message message)
    {
        if (message.Type is not (MessageType.App or MessageType.AppResp))
            return;
        lock (_lock)
        {
            if (message.Type == MessageType.App)
                _received.Add(message.PayloadBytes());
            else
                FollowerOf(message.From).Acknowledged(_clock);
        }
    }

    internal void CountUnreachable(ulong id)
    {
        lock (_lock)
            FollowerOf(id).Failed();
    }

    private static AppendCounts CountsOf(AppendRate rate)
    {
        (double appends, double bytes) = rate.PerSecond();
        return new AppendCounts(rate.Count, appends, bytes);
    }

    private FollowerLatency FollowerOf(ulong id)
    {
        if (!_followers.TryGetValue(id, out FollowerLatency? follower))
            _followers[id] = follower = new FollowerLatency();
        return follower;
    }
}

/// <param name="PerSecond">0 if there was none within the last second.</param>
public readonly record struct AppendCounts(ulong Total, double PerSecond, double BytesPerSecond);
