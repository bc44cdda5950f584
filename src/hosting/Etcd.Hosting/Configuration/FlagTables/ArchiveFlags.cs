using Etcd.Archive;
using Etcd.Archive.Stores;
using Etcd.Server.Archiving;
using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>The continuous backup.</summary>
internal static class ArchiveFlags
{
    private const string Archive = FlagSections.Archive;

    public static IReadOnlyList<Setting> All { get; } =
    [
        Text("archive-url", Archive, "",
            "Back up every write to file:///folder, s3://bucket/prefix, azblob://container/prefix or gs://bucket/prefix. "
            + "Give all members the same URL.",
            static (o, v) => o.ArchiveUrl = v) with { Since = Setting.OnlyHere },
        Duration("archive-retention", Archive, "168h",
            "How far back the archive can be restored (0 keeps everything).",
            static (o, v) => o.Member.Archive.Retention = v) with { Since = Setting.OnlyHere },
        Duration("archive-base-interval", Archive, "24h",
            "Longest time between two complete copies in the archive. Heavy writes bring the next one forward.",
            static (o, v) => o.Member.Archive.BaseInterval = v) with { Since = Setting.OnlyHere },
        Duration("archive-proof-interval", Archive, "24h",
            "Time between two trial restores of the archive, which a member compares with its own data (0 is off).",
            static (o, v) => o.Member.Archive.ProofInterval = v) with { Since = Setting.OnlyHere },
        Text("archive-take-over", Archive, "",
            "Let a copied, moved or restored cluster take its original's place in the archive. `etcdctl archive status` prints the code.",
            static (o, v) => o.Member.Archive.TakeOver = v) with { Since = Setting.OnlyHere },
    ];

    /// <returns>Why the server must not start, or null.</returns>
    public static string? Check(ServerOptions options, List<Notice> notices)
    {
        if (options.ArchiveUrl.Length == 0)
        {
            if (All.FirstOrDefault(flag => flag.Kind == SettingKind.Duration && options.Explicit.Contains(flag.Name)) is { } idle)
                notices.Add(Notice.Warn($"--{idle.Name} has no effect without --archive-url: nothing is archived"));
            return null;
        }
        ArchiveOptions archive = options.Member.Archive;
        if (archive.Retention < TimeSpan.Zero || archive.ProofInterval < TimeSpan.Zero || archive.BaseInterval <= TimeSpan.Zero)
            return "--archive-base-interval must be >0, and --archive-retention and --archive-proof-interval must not be negative";
        try
        {
            ObjectStores.Check(options.ArchiveUrl);
            return null;
        }
        catch (ArchiveException invalid)
        {
            return $"invalid --archive-url: {invalid.Message}; {invalid.Fix}";
        }
    }
}
