using Etcd.Archive.Format;
using Etcd.Foundation.Remedies;

namespace Etcd.Archive;

/// <summary>What one member knows of the archive that its cluster writes.</summary>
public sealed record ArchiveStatus
{
    public required string Url { get; init; }

    /// <summary>0 until the member has found its cluster's timeline.</summary>
    public int Timeline { get; init; }

    /// <summary>Empty until then. Members that differ in it see different archives.</summary>
    public string TimelineId { get; init; } = "";

    /// <summary>The member that wrote the last segment; 0 if unknown.</summary>
    public ulong WriterId { get; init; }

    /// <summary>The member has read what that timeline holds. Until then it knows of no span.</summary>
    public bool IsRead { get; init; }

    /// <summary>What can be restored, oldest first; between two spans lies a gap, or the clock was set back. Empty until the first base is
    /// complete.</summary>
    public IReadOnlyList<RecoverableSpan> Spans { get; init; } = [];

    /// <summary>For how long this member has known of a write that cannot be restored from the archive; zero if there is none.</summary>
    public TimeSpan Lag { get; init; }

    public int Bases { get; init; }

    public DateTimeOffset? LastBaseTime { get; init; }

    /// <summary>This member is the writer, and the newest base has the keys that its database has.</summary>
    public bool HasBaseWithPresentKeys { get; init; }

    /// <summary>By which this member deletes while it is the writer; zero keeps everything.</summary>
    public TimeSpan Retention { get; init; }

    /// <summary>Zero if proofs are switched off.</summary>
    public TimeSpan ProofInterval { get; init; }

    /// <summary>The last attempt, by any member.</summary>
    public Proof? LastProof { get; init; }

    /// <summary>What fails at present: writing, a base, a proof or the retention.</summary>
    public IReadOnlyList<Problem> Problems { get; init; } = [];

    /// <summary>Another cluster with this archive's history is running.</summary>
    public Problem? Fork { get; init; }

    /// <summary>The cluster is fenced, so it neither takes writes nor archives.</summary>
    public Problem? Fence { get; init; }

    /// <summary>An object in a fence's place that could not be verified.</summary>
    public Problem? IgnoredFence { get; init; }

    /// <summary>The archive's last mark, while it has entries that this member lacks and cannot get from its cluster.</summary>
    public Mark? Ahead { get; init; }

    /// <summary>History that the archive had, and that is missing or damaged.</summary>
    public Problem? Loss { get; init; }

    /// <summary>History that the member's keys do not open.</summary>
    public Problem? MissingKey { get; init; }

    /// <summary>The bucket keeps what the retention deletes, or it could not be checked whether it does.</summary>
    public Problem? Versioning { get; init; }

    /// <summary>What this member, as the writer, has stored of its cluster's present set-up.</summary>
    public KeptSetup Setup { get; init; }

    /// <summary>That set-up was current at this entry or later; 0 if there is none, and null if the cluster is not managed.</summary>
    public ulong? SetupIndex { get; init; }

    /// <summary>Since the member started.</summary>
    public long WrittenBytes { get; init; }

    /// <summary>Failed attempts of any kind since the member started.</summary>
    public long Failures { get; init; }
}

public enum KeptSetup
{
    None,
    Settings,
    SettingsAndCas,
}

/// <summary>Every moment from one mark to another can be restored.</summary>
/// <param name="FollowsGap">Entries between the span before and this one are lost.</param>
public sealed record RecoverableSpan(Mark From, Mark To, bool FollowsGap);
