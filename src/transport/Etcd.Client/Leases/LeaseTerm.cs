namespace Etcd.Client;

/// <summary>The time for which a lease is certainly valid.</summary>
/// <param name="Since">Timestamp taken before the request that granted or renewed the lease was sent, so that the client never
/// relies on the lease for longer than the servers keep it.</param>
/// <param name="Length">The lease's time to live.</param>
internal readonly record struct LeaseTerm(long Since, TimeSpan Length)
{
    private static readonly TimeSpan s_shortestAttempt = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longestAttempt = TimeSpan.FromSeconds(5);

    /// <summary>A term that begins at the moment of this call.</summary>
    public static LeaseTerm Begin(TimeSpan length = default) => new(TimeProvider.System.GetTimestamp(), length);

    /// <summary>The last part of <see cref="Length"/>, from 0 to 1, that the client does not rely on.</summary>
    public double Margin { get; init; }

    /// <summary>Zero or less: the servers may have ended the lease, or may do so within the margin.</summary>
    public TimeSpan Left => (Length * (1 - Margin)) - TimeProvider.System.GetElapsedTime(Since);

    /// <summary>Pause between renewals that succeed.</summary>
    public TimeSpan RenewalInterval => Length / 3;

    /// <summary>Time that one renewal may take, so that several members can be asked before the lease ends.</summary>
    public TimeSpan AttemptLimit
    {
        get
        {
            TimeSpan limit = Length / 6;
            limit = limit < s_shortestAttempt ? s_shortestAttempt : limit > s_longestAttempt ? s_longestAttempt : limit;
            TimeSpan left = Left;
            return left < limit ? (left > TimeSpan.Zero ? left : TimeSpan.Zero) : limit;
        }
    }
}
