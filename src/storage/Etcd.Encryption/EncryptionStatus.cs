using Etcd.Foundation.Remedies;

namespace Etcd.Encryption;

/// <summary>How far a member with <c>--encryption-key</c> is.</summary>
/// <param name="Key">Of the data key that it writes with. The first name in it is the operator's key, a second the recovery key.</param>
/// <param name="Location">Of the operator's key, as the flag gives it.</param>
/// <param name="PlainFiles">Files that may still hold readable data.</param>
/// <param name="OldKeyFiles">Files that still need an earlier data key.</param>
/// <param name="ArchiveHasPlainData">Objects from before the switch are readable until retention deletes them. Null until the
/// archive has been read.</param>
/// <param name="Problem">What keeps the rewrite from ending, or would keep the member from starting again; null if nothing does.</param>
public sealed record EncryptionStatus(
    Envelope Key, string Location, IReadOnlyList<string> PlainFiles, IReadOnlyList<string> OldKeyFiles, bool? ArchiveHasPlainData,
    EncryptionProblem? Problem)
{
    /// <summary>Every file of the member is encrypted with <see cref="Key"/>.</summary>
    public bool IsDone => PlainFiles.Count == 0 && OldKeyFiles.Count == 0;

    public bool HasRecoveryKey => Key.Keys.Count > 1;
}

public sealed record EncryptionProblem(string Message, string Fix) : Problem(Message, Fix)
{
    /// <summary>Why the member could not start again; null if it could.</summary>
    public string? Cause { get; init; }

    public bool PreventsStart => Cause is not null;

    /// <summary>It ends by itself when the database has the current key.</summary>
    public bool EndsWithRewrite { get; init; }
}
