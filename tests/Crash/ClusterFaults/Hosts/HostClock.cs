using System.Globalization;

namespace ClusterFaults.Hosts;

/// <summary>The clock that tells one member the time of day; it can jump while the member runs. What measures durations is left alone,
/// as on a real machine.</summary>
/// <remarks>Works for programs that ask libc, as ours does; Go's read the machine's clock past it.</remarks>
internal sealed class HostClock(string file)
{
    private const string Library = "/usr/$LIB/faketime/libfaketimeMT.so.1";

    /// <summary>Variables for the member.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; } = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["LD_PRELOAD"] = Library,
        ["FAKETIME_TIMESTAMP_FILE"] = file,
        ["FAKETIME_CACHE_DURATION"] = "1",
        ["FAKETIME_DONT_FAKE_MONOTONIC"] = "1",
        // Left to guess, the library makes every wait with a limit end at once.
        ["FAKETIME_FORCE_MONOTONIC_FIX"] = "0",
    };

    /// <summary>A process that used it has ended: the library leaves shared memory of those that are killed.</summary>
    public static void Forget(int processId)
    {
        File.Delete($"/dev/shm/faketime_shm_{processId}");
        File.Delete($"/dev/shm/sem.faketime_sem_{processId}");
    }

    /// <summary>Sets the clock to so much after, or before, the right time. Seen within a second.</summary>
    public void Set(TimeSpan ahead) =>
        File.WriteAllText(file, string.Create(CultureInfo.InvariantCulture, $"{(long)ahead.TotalSeconds:+0;-0;+0}s"));
}
