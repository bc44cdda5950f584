using System.Diagnostics;

namespace Etcd.TestKit;

/// <summary>Waits for conditions, long enough for a busy machine.</summary>
public static class Wait
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(3);

    public static Task UntilAsync(Func<bool> condition, string what) => UntilAsync(() => Task.FromResult(condition() ? null : what));

    /// <param name="obstacle">Says what is still awaited, or null if nothing is.</param>
    public static async Task UntilAsync(Func<Task<string?>> obstacle)
    {
        long started = Stopwatch.GetTimestamp();
        while (await obstacle() is { } awaited)
        {
            TimeSpan waited = Stopwatch.GetElapsedTime(started);
            if (waited > s_limit)
                throw new TimeoutException($"waited {s_limit.TotalSeconds} s in vain: {awaited}");
            // Most conditions start a program, which takes processor time from the cluster.
            await Task.Delay(TimeSpan.FromSeconds(Math.Clamp(waited.TotalSeconds / 4, 0.2, 2)));
        }
    }
}
