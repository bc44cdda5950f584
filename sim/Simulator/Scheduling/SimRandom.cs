namespace Etcd.Simulation.Scheduling;

/// <summary>The only source of chance in a run. SplitMix64, own code so that a seed means the same run on every version of .NET.</summary>
/// <remarks>Every subject (scheduling, network, each client, ...) has a stream of its own, so that taking one fault or client out of a
/// run disturbs the others as little as possible.</remarks>
internal sealed class SimRandom(ulong seed)
{
    private const ulong Golden = 0x9E3779B97F4A7C15;

    private ulong _state = seed;

    /// <summary>An independent stream for a subject; the same subject always gets the same stream.</summary>
    public static SimRandom For(ulong seed, string subject)
    {
        ulong mixed = seed;
        foreach (char c in subject)
            mixed = Mix(mixed ^ (c * Golden));
        return new SimRandom(Mix(mixed));
    }

    public ulong Next() => Mix(_state += Golden);

    /// <summary>A number in [0, <paramref name="exclusiveMax"/>).</summary>
    public int Below(int exclusiveMax) => (int)(Next() % (ulong)exclusiveMax);

    /// <summary>A number in [<paramref name="min"/>, <paramref name="exclusiveMax"/>).</summary>
    public int Between(int min, int exclusiveMax) => min + Below(exclusiveMax - min);

    public long Between(long min, long exclusiveMax) => min + (long)(Next() % (ulong)(exclusiveMax - min));

    public TimeSpan Between(TimeSpan min, TimeSpan max) => min + new TimeSpan((long)(Next() % (ulong)Math.Max(1, (max - min).Ticks)));

    /// <summary>A number from <paramref name="min"/> to <paramref name="max"/>, with the same chance for each power of two.</summary>
    public int Magnitude(int min, int max)
    {
        int low = min << Below(int.Log2(max / min) + 1);
        return Between(low, Math.Min(2 * low, max + 1));
    }

    /// <inheritdoc cref="Magnitude"/>
    public TimeSpan Milliseconds(int min, int max) => TimeSpan.FromMilliseconds(Magnitude(min, max));

    public T OneOf<T>(params ReadOnlySpan<T> choices) => choices[Below(choices.Length)];

    /// <summary>True in so many of 10 000 cases.</summary>
    public bool Chance(int perTenThousand) => Below(10_000) < perTenThousand;

    public byte[] Bytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)Next())];

    public T Pick<T>(IReadOnlyList<T> from) => from[Below(from.Count)];

    /// <summary>Spreads each bit of the value over the result.</summary>
    public static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
