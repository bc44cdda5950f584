namespace Etcd.Peer.Connections;

/// <summary>How soon a member that does not answer is tried again.</summary>
/// <remarks>Pauses grow with its silence: a tenth of it, up to ten times the usual interval. So a short interruption costs next to nothing,
/// and a member that is gone for long costs few connections. Anything heard from the member ends the pause: one that comes back calls
/// the others first. Thread-safe.</remarks>
internal sealed class RetryPace(TimeSpan interval, TimeProvider clock)
{
    private const int Share = 10;

    private readonly Lock _lock = new();
    private long? _silentSince;
    private long _lastPost;
    private TaskCompletionSource? _heard;

    private TimeSpan Pause => _silentSince is { } since
        ? TimeSpan.FromTicks(Math.Min(clock.GetElapsedTime(since).Ticks / Share, interval.Ticks * Share))
        : TimeSpan.Zero;

    /// <summary>The member answered, or asked something.</summary>
    public void Heard()
    {
        TaskCompletionSource? waiting;
        lock (_lock)
            (_silentSince, waiting, _heard) = (null, _heard, null);
        waiting?.TrySetResult();
    }

    /// <param name="began">Timestamp of the attempt.</param>
    public void Failed(long began)
    {
        lock (_lock)
            _silentSince ??= began;
    }

    /// <summary>Whether a message may be posted; false if the last attempt was too recent.</summary>
    public bool MayPost()
    {
        lock (_lock)
        {
            TimeSpan pause = Pause;
            if (pause >= interval && clock.GetElapsedTime(_lastPost) < pause)
                return false;
            _lastPost = clock.GetTimestamp();
            return true;
        }
    }

    /// <summary>Waits until a stream may be dialled again: at least the interval from one attempt to the next.</summary>
    /// <param name="began">Timestamp of the last attempt.</param>
    public async Task WaitAsync(long began, CancellationToken stopping)
    {
        TimeSpan left = interval - clock.GetElapsedTime(began);
        if (left > TimeSpan.Zero)
            await Task.Delay(left, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task heard;
        lock (_lock)
        {
            left = Pause - clock.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
                return;
            heard = (_heard ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        await Task.WhenAny(heard, Task.Delay(left, clock, over.Token));
        await over.CancelAsync();
    }
}
