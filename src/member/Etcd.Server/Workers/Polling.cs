namespace Etcd.Server.Workers;

internal static class Polling
{
    private const double ShortestMs = 2, LongestMs = 50;

    /// <summary>A quarter of the wait so far: the end of a quick election shows soon, and a long outage costs little.</summary>
    public static Task PauseAsync(this TimeProvider clock, long waitingSince, CancellationToken cancellationToken)
    {
        double milliseconds = Math.Clamp(clock.GetElapsedTime(waitingSince).TotalMilliseconds / 4, ShortestMs, LongestMs);
        return Task.Delay(TimeSpan.FromMilliseconds(milliseconds), clock, cancellationToken);
    }
}
