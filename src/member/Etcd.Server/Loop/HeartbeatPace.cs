using Etcd.Foundation.Logging;

namespace Etcd.Server.Loop;

/// <summary>Notices when this leader's heartbeats go out late. Member loop.</summary>
internal sealed class HeartbeatPace(TimeSpan interval, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_logPeriod = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ulong, long> _sent = [];
    private long? _logged;

    /// <summary>A heartbeat goes out to a member.</summary>
    /// <returns>Whether more than two intervals have passed since the one before.</returns>
    public bool IsLate(ulong memberId)
    {
        bool isFirst = !_sent.TryGetValue(memberId, out long before);
        long now = clock.GetTimestamp();
        _sent[memberId] = now;
        TimeSpan passed = isFirst ? TimeSpan.Zero : clock.GetElapsedTime(before, now);
        if (passed <= 2 * interval)
            return false;
        if (_logged is not { } last || clock.GetElapsedTime(last, now) > s_logPeriod)
        {
            _logged = now;
            log.Warn(
                "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
                LogField.Hex("to", memberId), ("heartbeat-interval", interval), ("expected-duration", 2 * interval), ("exceeded-duration", passed - (2 * interval)));
        }
        return true;
    }

    /// <summary>Another leader, or none: what was sent before does not count.</summary>
    public void Forget() => _sent.Clear();
}
