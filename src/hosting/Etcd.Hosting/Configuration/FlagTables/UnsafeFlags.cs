using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Settings that can cost data.</summary>
internal static class UnsafeFlags
{
    public static IReadOnlyList<Setting> All { get; } =
    [
        Bool("force-new-cluster", FlagSections.Unsafe, false, "Start a new one-member cluster from the data of this member. Use it once, then start without it.", static (o, v) => o.Member.ForceNewCluster = v),
        Bool("unsafe-no-fsync", FlagSections.Unsafe, false, "Disables fsync, unsafe, will cause data loss.", static (o, v) => o.Member.UnsafeNoFsync = v) with { Since = "3.5" },
    ];
}
