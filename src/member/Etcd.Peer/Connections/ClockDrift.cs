namespace Etcd.Peer.Connections;

/// <summary>How far another member's clock is from ours.</summary>
internal static class ClockDrift
{
    /// <summary>As in etcd.</summary>
    private static readonly TimeSpan s_most = TimeSpan.FromSeconds(1);

    /// <param name="difference">Our time when the answer came, less theirs when they wrote it.</param>
    /// <param name="roundTrip">They wrote it at any moment of this, most likely in the middle.</param>
    /// <returns>Null unless the clocks must be more than a second apart: on a busy machine an answer may take longer than that.</returns>
    public static TimeSpan? Find(TimeSpan difference, TimeSpan roundTrip)
    {
        TimeSpan drift = difference - roundTrip / 2;
        return drift.Duration() - roundTrip / 2 > s_most ? drift : null;
    }
}
