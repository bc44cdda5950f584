namespace Etcd.Store.AtRest;

/// <summary>Files and folders that Go's etcd does not have, and that the server and the offline tools must both know.</summary>
public static class MemberFileNames
{
    /// <summary>In <c>member</c> (docs/formats/checksums.md#files).</summary>
    public const string Checksums = "checksums", DamagedDatabase = "damaged.db", NeedsRepair = "needs-repair", LostEntries = "lost-entries";

    /// <summary>The new <c>member</c> until a restore is complete (docs/formats/disk.md#restoring-in-place).</summary>
    public const string RestoreDraft = "member.restoring";

    /// <summary>Part of the name of each folder that keeps data from before a restore.</summary>
    public const string BeforeRestore = "before-restore";

    /// <summary>With a time: where a restore keeps the earlier log, and the earlier <c>member</c>.</summary>
    public const string LogBeforeRestorePrefix = BeforeRestore + "-", MemberBeforeRestorePrefix = "member." + LogBeforeRestorePrefix;

    /// <summary>With a time: where a member that has rejoined keeps its earlier <c>member</c> and log.</summary>
    public const string LostPrefix = "member.lost-";
}
