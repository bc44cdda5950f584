using System.Runtime.CompilerServices;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Managed;

/// <summary>What stands in for randomness and for the hashes of keys, in the run of this thread.</summary>
/// <remarks>Keys and signatures are real, and differ from run to run. Their hashes enter raft's log, where other bytes would mean other
/// checksums, other lengths and so another schedule. So a hash is drawn from the seed when its input is first seen.</remarks>
internal class SeededSecrets
{
    public const int HashSizeInBytes = 32;

    [ThreadStatic]
    private static (SimRandom Chance, Dictionary<string, byte[]> Hashes)? t_run;

    private static (SimRandom Chance, Dictionary<string, byte[]> Hashes) Run => t_run ??= (new SimRandom(0), []);

    public static void Begin(ulong seed) => t_run = (SimRandom.For(seed, "secrets"), []);

    /// <remarks>Only the program's first run fills a static field, which therefore takes nothing from the run's stream.</remarks>
    public static byte[] GetBytes(int count, [CallerMemberName] string caller = "") =>
        (caller.StartsWith("s_", StringComparison.Ordinal) ? new SimRandom(0) : Run.Chance).Bytes(count);

    public static byte[] HashData(ReadOnlySpan<byte> input)
    {
        string text = Convert.ToBase64String(input);
        if (!Run.Hashes.TryGetValue(text, out byte[]? hash))
            Run.Hashes[text] = hash = GetBytes(HashSizeInBytes);
        return hash;
    }
}
