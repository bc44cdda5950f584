using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Compaction, watch progress and corruption checks: what a member does in the background.</summary>
internal static class UpkeepFlags
{
    private const string Upkeep = FlagSections.Upkeep;

    public static IReadOnlyList<Setting> All { get; } =
    [
        OneOf("auto-compaction-mode", Upkeep, ["periodic", "revision"], "Interpret 'auto-compaction-retention' as a duration ('periodic') or as a number of revisions ('revision').", static (o, v) => o.AutoCompactionMode = v),
        Text("auto-compaction-retention", Upkeep, "0", "Auto compaction retention length. 0 means disable auto compaction.", static (o, v) => o.AutoCompactionRetention = v),
        Integer("compaction-batch-limit", Upkeep, 1000, "Maximum revisions deleted in each compaction batch. A limit of 1000 grows up to 16000 while puts would outrun it.", static (o, v) => o.Member.CompactionBatchLimit = v) with { Since = "3.6" },
        Duration("compaction-sleep-interval", Upkeep, "10ms", "Sleep interval between each compaction batch.", static (o, v) => o.Member.CompactionSleepInterval = v) with { Since = "3.6" },
        Bool("auto-defrag", Upkeep, true,
            "Shrink the database file when a quarter of it has been free for two minutes.",
            static (o, v) => o.Member.Backend.ShrinksAutomatically = v) with { Since = Setting.OnlyHere },
        Bool("auto-disarm-nospace", Upkeep, true,
            "Clear a NOSPACE alarm when the data takes less than 90% of the quota again.",
            static (o, v) => o.Member.Backend.DisarmsNoSpace = v) with { Since = Setting.OnlyHere },
        Bool("checksums", Upkeep, true,
            "Keep checksums of the database in member/checksums, and verify every record that is read.",
            static (o, v) => o.Member.KeepsChecksums = v) with { Since = Setting.OnlyHere },
        Duration("scrub-interval", Upkeep, "10s",
            "Time between two steps of the search for damage on the disk. Each reads 1 MiB of the database (0 is off).",
            static (o, v) => o.Member.ScrubInterval = v) with { Since = Setting.OnlyHere },
        Bool("auto-repair", Upkeep, true,
            "Repair a damaged database, and let a member made by 'etcd init' or 'etcd join' rejoin after losing its log.",
            static (o, v) => o.Member.RepairsItself = v) with { Since = Setting.OnlyHere },
        Bool("disk-reserve", Upkeep, true,
            "Keep a file of 32 MB beside the database and delete it when the disk is full, so that deletions and compactions still work.",
            static (o, v) => o.Member.Backend.KeepsDiskReserve = v) with { Since = Setting.OnlyHere },
        Duration("watch-progress-notify-interval", Upkeep, "10m", "Duration of periodical watch progress notification.", static (o, v) => o.Api.WatchProgressInterval = v) with { Since = "3.6" },

        Bool(
            "initial-corrupt-check", Upkeep, true, "Compare the keys with those of the other members before serving clients.",
            static (o, v) => o.Member.InitialCorruptCheck = v) with { Since = Setting.OnlyHere },
        Duration("corrupt-check-time", Upkeep, "12h", "Time between two comparisons of the keys of all members (0 is off).", static (o, v) => o.Member.CorruptCheckInterval = v) with { Since = "3.6" },
        Bool("compact-hash-check", Upkeep, true, "Let the leader compare the hashes that each member computes when it compacts.", static (o, v) => o.CompactHashCheck = v) with { Since = Setting.OnlyHere },
        Duration("compact-hash-check-time", Upkeep, "1m", "Time between two comparisons of these hashes.", static (o, v) => o.CompactHashCheckTime = v) with { Since = "3.6" },
        new("feature-gates", Upkeep, SettingKind.List, "", "Turn features on or off, as Name=true,Other=false: " + FeatureGates.Names + ".", FeatureGates.Set) { Since = "3.6", Remark = FeatureGates.Remark },
    ];
}
