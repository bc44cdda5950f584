namespace Etcd.Store.AtRest;

/// <summary>Every file and folder that a member or a tool puts into a data directory (docs/reference/data-directory.md).</summary>
/// <remarks>Encryption looks for readable data by this table, and the simulator fails on a file that it lacks.</remarks>
public static class MemberLayout
{
    public const string Member = "member", Snap = "snap", Wal = "wal", Database = "db", Proxy = "proxy", Fixtures = "fixtures";

    /// <summary>Beside <see cref="Member"/>, so that the audit log's chain continues after a restore.</summary>
    public const string Audit = "audit";

    public const string Checksums = "checksums", NeedsRepair = "needs-repair", LostEntries = "lost-entries", HasV2Keys = "has-v2-keys";

    public const string RunsElsewhere = "runs-elsewhere", Removed = "removed", FencePrefix = "fenced-";

    public const string CameFromGo = "came-from-go", Forced = "forced";

    public const string DamagedDatabase = "damaged.db", DamagedDatabaseIsEncrypted = DamagedDatabase + ".encrypted";

    public const string ArchiveClaim = "archive.json", HashDiffers = "hash-differs";

    /// <summary>Every etcd, in Go too, deletes the files that begin with <c>db.tmp</c> when it starts.</summary>
    public const string Reserve = "db.tmp.reserve", ProofDatabase = "db.tmp.proof", HistoryDatabase = "db.tmp.history";

    /// <summary>The new <see cref="Member"/> until a restore is complete (docs/formats/disk.md#restoring-in-place).</summary>
    public const string RestoreDraft = "member.restoring";

    /// <summary>Part of the name of each folder that keeps data from before a restore.</summary>
    public const string BeforeRestore = "before-restore";

    /// <summary>With a time: where a restore keeps the earlier log, and the earlier <see cref="Member"/>.</summary>
    public const string LogBeforeRestorePrefix = BeforeRestore + "-", MemberBeforeRestorePrefix = "member." + LogBeforeRestorePrefix;

    /// <summary>With a time: where a member that has rejoined keeps its earlier <see cref="Member"/> and log.</summary>
    public const string LostPrefix = "member.lost-";

    /// <summary>What the printed steps of a replacement append to <see cref="Member"/> and to <c>--wal-dir</c>.</summary>
    public const string ReplacedSuffix = ".old";

    /// <summary>Written only under Bitnami's charts, for their own image.</summary>
    public const string BitnamiMemberId = "member_id";

    /// <summary>The first row that matches a name counts.</summary>
    public static IReadOnlyList<LayoutRow> Rows { get; } =
    [
        new(Place.Data, Member, Content.Files, Deleter.Nobody),
        new(Place.Data, Audit, Content.None, Deleter.Nobody),
        new(Place.Data, Fixtures, Content.None, Deleter.Nobody),
        new(Place.Data, Proxy, Content.None, Deleter.Nobody),
        new(Place.Data, BitnamiMemberId, Content.None, Deleter.Nobody),
        new(Place.Data, "unused.*", Content.None, Deleter.Operator),
        new(Place.Data, RestoreDraft, Content.Files, Deleter.Operator),
        new(Place.Data, MemberBeforeRestorePrefix + "*", Content.Files, Deleter.Operator),
        new(Place.Data, LostPrefix + "*", Content.Files, Deleter.Operator),
        new(Place.Data, Member + ".*", Content.Files, Deleter.Operator),

        new(Place.Member, Snap, Content.Files, Deleter.Nobody),
        new(Place.Member, Wal, Content.Files, Deleter.Nobody),
        new(Place.Member, Checksums, Content.None, Deleter.Member),
        new(Place.Member, RunsElsewhere, Content.None, Deleter.Member),
        new(Place.Member, Removed, Content.None, Deleter.Operator),
        new(Place.Member, FencePrefix + "*", Content.None, Deleter.Nobody),
        new(Place.Member, NeedsRepair, Content.None, Deleter.Member),
        // Stored by sharp.7: an empty file, which has no effect now.
        new(Place.Member, "needs-comparison", Content.None, Deleter.Operator),
        new(Place.Member, HashDiffers, Content.None, Deleter.Member),
        new(Place.Member, LostEntries, Content.None, Deleter.Operator),
        new(Place.Member, HasV2Keys, Content.None, Deleter.Operator),
        new(Place.Member, Forced, Content.None, Deleter.Member),
        new(Place.Member, CameFromGo, Content.None, Deleter.Nobody),
        new(Place.Member, DamagedDatabase, Content.Database, Deleter.Operator),
        new(Place.Member, DamagedDatabaseIsEncrypted, Content.None, Deleter.Member),
        new(Place.Member, ArchiveClaim + "*", Content.None, Deleter.Nobody),

        new(Place.Snap, Database, Content.Database, Deleter.Nobody),
        new(Place.Snap, "*.snap", Content.Snapshot, Deleter.Member),
        new(Place.Snap, "*.snap.db", Content.Database, Deleter.Member),
        new(Place.Snap, "*.snap.broken", Content.Snapshot, Deleter.KeyChange),
        new(Place.Snap, Reserve, Content.None, Deleter.NextStart),
        new(Place.Snap, "db.tmp.restored", Content.None, Deleter.NextStart),
        new(Place.Snap, "db.tmp.*", Content.Database, Deleter.NextStart),
        new(Place.Snap, "tmp*", Content.Database, Deleter.NextStart),

        new(Place.Wal, "*.wal", Content.Log, Deleter.Member),
        new(Place.Wal, "*.wal.broken", Content.Log, Deleter.KeyChange),
        new(Place.Wal, "*.tmp", Content.None, Deleter.Member),
        new(Place.Wal, BeforeRestore + "*", Content.Files, Deleter.Operator),
        new(Place.Wal, LostPrefix + "*", Content.Files, Deleter.Operator),

        new(Place.Audit, "signing.key*", Content.None, Deleter.Nobody),
        new(Place.Audit, "checkpoint*", Content.None, Deleter.Nobody),
    ];

    /// <summary>The file that says that the member has seen that fence against that cluster.</summary>
    public static string FenceName(ulong clusterId, string id) => $"{FencePrefix}{clusterId:x}-{id}";

    /// <summary>The ids of the fences against that cluster in a listing of <see cref="Member"/>.</summary>
    public static IEnumerable<string> FencesIn(IEnumerable<string> names, ulong clusterId)
    {
        string prefix = FenceName(clusterId, id: "");
        return names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => name[prefix.Length..]);
    }

    /// <returns>Null if the file is not a member's.</returns>
    public static LayoutRow? Find(Place place, string name) => Rows.FirstOrDefault(row => row.Place == place && row.Matches(name));

    /// <summary>For a file in a folder that was moved aside, which may have come from any place.</summary>
    public static Content ContentOf(string name) => Rows.FirstOrDefault(row => row.Matches(name))?.Content ?? Content.None;
}
