using Etcd.Audit.Policies;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;

namespace Etcd.Audit.Writing;

/// <summary>What a request does about its line (docs/secure/audit.md#modes).</summary>
public enum AuditMode
{
    /// <summary>It never waits.</summary>
    Batch,

    /// <summary>It waits until its intent is on the disk, and runs all the same if that fails.</summary>
    Blocking,

    /// <summary>It waits likewise, and is rejected if that fails.</summary>
    BlockingStrict,
}

/// <summary>The <c>--audit-…</c> flags.</summary>
public sealed record AuditOptions
{
    public const string StandardOutput = "-";

    /// <summary>By <see cref="AuditMode"/>.</summary>
    public static IReadOnlyList<string> ModeNames { get; } = ["batch", "blocking", "blocking-strict"];

    /// <summary>Empty: there is no audit log.</summary>
    public string Path { get; set; } = "";

    public AuditMode Mode { get; set; }

    public AuditPolicy Policy { get; set; } = AuditPolicy.Default;

    /// <summary>Of one file; 0 for no limit.</summary>
    public long MaxBytes { get; set; } = 100 << 20;

    /// <summary>Of rotated files; 0 for no limit.</summary>
    public int MaxBackups { get; set; }

    /// <inheritdoc cref="MaxBackups"/>
    public int MaxAgeDays { get; set; }

    /// <summary>Empty: the member makes a key and keeps it in its data directory.</summary>
    public string SigningKeyFile { get; set; } = "";

    /// <summary>Of the signing key.</summary>
    public KeyProtection KeyProtection { get; set; } = KeyProtection.None;

    /// <summary>The operator wants to read names in the file of a member that seals its keys.</summary>
    public bool KeepsNamesPlain { get; set; }

    /// <summary>Standard output is not on the member's disk, and its readers have no key.</summary>
    public bool SealsNames => KeyProtection.Seals && !KeepsNamesPlain && Path is not ("" or StandardOutput);
}

/// <summary>The member whose audit log it is.</summary>
/// <param name="StateDirectory">For the signing key and the last checkpoint.</param>
/// <param name="CommittedIndex">At the start. A first audit log begins after this entry.</param>
/// <param name="QueueBytes">Memory for lines that wait to be written.</param>
public sealed record AuditedMember(string Name, ulong MemberId, ulong ClusterId, string StateDirectory,
    ulong CommittedIndex, long QueueBytes)
{
    /// <summary>This is its first start on data from a backup.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Returns the IDs of the cluster's present members. The log's thread calls it.</summary>
    public Func<IReadOnlyList<ulong>> ListMembers { get; init; } = static () => [];

    /// <summary>Returns the key that encrypts the names in a line, or null to leave them plain. The log's thread calls it.</summary>
    public Func<DataKey?> FindNameKey { get; init; } = static () => null;
}

/// <summary>How an audit log is set up, and how it is doing.</summary>
public sealed record AuditStatus(string Path, string Mode, bool HasPolicy, long MaxBytes, int MaxBackups, int MaxAgeDays)
{
    /// <summary>Since the member started.</summary>
    public long WrittenLines { get; init; }

    /// <summary>Since the member started, with the upper bounds for what could not be counted.</summary>
    public long LostLines { get; init; }

    /// <summary>Why it cannot be written at present; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>In the last hour.</summary>
    public bool HasLostRecently { get; init; }

    /// <summary>Why the full file cannot be renamed, or old ones cannot be deleted.</summary>
    public string? RotationProblem { get; init; }

    /// <summary>Why the file lacks the owner or group of the one before.</summary>
    public string? RightsProblem { get; init; }

    /// <summary>Why the last checkpoint is not in the data directory.</summary>
    public string? CheckpointProblem { get; init; }
}
