using System.Globalization;

namespace ClusterFaults.Faults;

/// <summary>How long the tests go on: short by default, longer where a variable says so.</summary>
internal static class RunLength
{
    /// <summary><c>ETCD_CRASH_ROUNDS</c>: how often every fail point fires.</summary>
    public static int Rounds { get; } = Read("ETCD_CRASH_ROUNDS", 1);

    /// <summary><c>ETCD_CRASH_MINUTES</c>: how long the cluster suffers faults of all kinds; 0: until each kind has happened.
    /// <c>./dev test --long</c> makes it two minutes.</summary>
    public static TimeSpan Soak { get; } = TimeSpan.FromMinutes(Read("ETCD_CRASH_MINUTES", Tier.IsLong ? 2 : 0));

    /// <summary><c>ETCD_CRASH_SEED</c>: which faults, in which order.</summary>
    public static int Seed { get; } = Read("ETCD_CRASH_SEED", 1);

    /// <summary><c>ETCD_CRASH_ENCRYPTS=1</c>: every cluster encrypts, and rotates its keys.</summary>
    public static bool Encrypts { get; } = Read("ETCD_CRASH_ENCRYPTS", 0) == 1;

    /// <summary><c>ETCD_CRASH_POINTS</c>: only these fail points, separated by commas; empty: all.</summary>
    public static IReadOnlySet<string> FailPoints { get; } =
        (Environment.GetEnvironmentVariable("ETCD_CRASH_POINTS") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).ToHashSet(StringComparer.Ordinal);

    private static int Read(string variable, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), NumberStyles.None, CultureInfo.InvariantCulture, out int value) ? value : otherwise;
}
