using Etcd.Foundation;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>Lets the requests of a command wait for a bucket that fails for a while. Thread-safe.</summary>
/// <remarks>A member has none: it reports a failure at once, and its jobs try again by themselves.</remarks>
internal sealed class Patience(Action<string> warn, TimeProvider clock)
{
    private const int MaxPauseSeconds = 16;

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(2), s_betweenWarnings = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private long? _warnedAt;
    private volatile bool _wasReached, _hasGivenUp;

    public void NoteSuccess() => (_wasReached, _hasGivenUp) = (true, false);

    /// <summary>Waits before a request is sent again. Until the bucket has responded once, a failure of the network is more likely a wrong
    /// setting, and is not waited for.</summary>
    /// <param name="since">The timestamp at which the request began, or last received a part of its object.</param>
    /// <param name="asked">The pause that a busy server has asked for, which may be zero. Null if it has not said that it is busy.</param>
    /// <returns>False if the request is given up.</returns>
    public async Task<bool> TryWaitAsync(ArchiveException failure, long since, TimeSpan? asked, CancellationToken cancellationToken)
    {
        if (_hasGivenUp || (asked is null && !_wasReached))
            return false;
        TimeSpan waited = clock.GetElapsedTime(since);
        if (waited + asked.GetValueOrDefault() > s_limit)
        {
            _hasGivenUp = true; // Or each request that cleans up after the failure would wait as long.
            return false;
        }
        Warn(failure);
        // The pause doubles, and its random part keeps parallel requests from returning together.
        double seconds = Math.Clamp(waited.TotalSeconds, 1, MaxPauseSeconds) * (1 + Random.Shared.NextDouble()) / 2;
        await Task.Delay(TimeSpan.FromSeconds(Math.Max(seconds, asked?.TotalSeconds ?? 0)), clock, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private void Warn(ArchiveException failure)
    {
        lock (_lock)
        {
            if (_warnedAt is { } last && clock.GetElapsedTime(last) < s_betweenWarnings)
                return;
            _warnedAt = clock.GetTimestamp();
        }
        warn($"{failure.Message}; waiting, and trying again for up to {GoDuration.Format(s_limit)}");
    }
}
