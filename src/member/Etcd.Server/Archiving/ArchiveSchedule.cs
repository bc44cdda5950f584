using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;

namespace Etcd.Server.Archiving;

/// <summary>When a base or a proof is due. It goes by what the archive says, so it holds across members and restarts.</summary>
internal static class ArchiveSchedule
{
    /// <summary>A base is due when the entries since the last one are this many times its size, which bounds a replay.</summary>
    private const int LogPerBase = 4;

    private const long LeastLogBytes = 256 << 20;

    /// <summary>After a failed proof. A fault that stays costs one base and one proof in this time.</summary>
    private static readonly TimeSpan s_retryAfterFailure = TimeSpan.FromHours(1);

    /// <summary>A new cluster's first proof is that of an empty database. So a proof is also due once the revision has doubled, but not
    /// sooner than this after the last.</summary>
    private static readonly TimeSpan s_pauseWhileGrowing = TimeSpan.FromMinutes(10);

    /// <returns>Null if no base leads to the head.</returns>
    public static BaseHeader? LastBase(Timeline? timeline, SegmentHeader head) =>
        timeline?.Bases is [.., var last] && timeline.Name == head.Timeline && last.Anchor.ChainStart == head.ChainStart ? last : null;

    public static bool IsBaseDue(Timeline timeline, SegmentHeader head, ArchiveOptions options)
    {
        if (LastBase(timeline, head) is not { } last)
            return true;
        // Without a newer base, nothing can be deleted.
        bool isShortRetention = options.Retention > TimeSpan.Zero && options.Retention < options.BaseInterval;
        return Since(last.Anchor.AgeMilliseconds, head) >= (isShortRetention ? options.Retention : options.BaseInterval)
            || head.TotalBytes - last.Anchor.TotalBytes >= Math.Max(LeastLogBytes, LogPerBase * (last.DatabaseBytes + last.V2Bytes))
            || timeline.Holes.Any(hole => hole.Sequence > last.Anchor.Sequence)
            || (last.Anchor.EncryptedSince < head.EncryptedSince) // Plain segments lie between them, which a restore rejects.
            || (timeline.LastProof is { Failure.Length: > 0 } failed
                && !IsAfter(last, failed) && head.AgeMilliseconds > failed.AgeMilliseconds);
    }

    /// <summary>Encryption was switched on or off, or a key has changed, since the last base. Then a base is due, so that the newest
    /// moment needs no former key. A proof waits for it.</summary>
    /// <param name="ofDatabase">The member's. Each member has its own, so only a newer one counts.</param>
    public static bool HasOtherKeys(Timeline timeline, DataKey? ofDatabase) => timeline.Bases is [.., var last]
        && (last.KeyNames != ofDatabase?.Envelope.KeyNames || last.KeyCreated < ofDatabase?.Envelope.Created);

    public static bool IsProofDue(Timeline timeline, SegmentHeader head, ArchiveOptions options)
    {
        if (options.ProofInterval <= TimeSpan.Zero || LastBase(timeline, head) is not { } last)
            return false;
        if (timeline.LastProof is not { } proof)
            return true;
        TimeSpan since = Since(proof.AgeMilliseconds, head);
        return since >= options.ProofInterval || (proof.Failure.Length > 0
            ? IsAfter(last, proof) && since >= s_retryAfterFailure
            : head.Mark.Revision / 2 >= proof.Mark.Revision && since >= s_pauseWhileGrowing);
    }

    /// <summary>A proof that always began at a base of the same minute would never replay a segment. So it begins one base earlier, if
    /// the last proof passed before the nearest base was taken.</summary>
    /// <param name="bases">The nearest first.</param>
    public static BaseHeader ProofStart(IReadOnlyList<BaseHeader> bases, Proof? last) =>
        bases.Count > 1 && last is { Failure.Length: 0 } && IsAfter(bases[0], last) && bases[1].KeyNames == bases[0].KeyNames
            ? bases[1]
            : bases[0];

    private static bool IsAfter(BaseHeader header, Proof proof) => header.Anchor.AgeMilliseconds > proof.AgeMilliseconds;

    private static TimeSpan Since(long ageMilliseconds, SegmentHeader head) =>
        TimeSpan.FromMilliseconds(head.AgeMilliseconds - ageMilliseconds);
}
