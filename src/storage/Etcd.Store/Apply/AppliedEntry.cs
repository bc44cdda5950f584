using Etcd.Store.Mvcc;

namespace Etcd.Store.Apply;

/// <summary>What the owner of the state machine has to do after an entry.</summary>
[Flags]
public enum ApplyEffects
{
    None = 0,

    /// <summary>Members, their URLs or their attributes changed: tell the transport.</summary>
    MembersChanged = 1,

    /// <summary>This member was removed and must stop.</summary>
    RemovedSelf = 2,

    ClusterVersionChanged = 4,

    /// <summary>Members of the new cluster version may not understand the requests in the log so far: with a snapshot now
    /// they never read those.</summary>
    SnapshotDue = 8,

    AlarmsChanged = 16,

    /// <summary>The write was done but the quota is used up: a NOSPACE alarm is to be proposed.</summary>
    QuotaExceeded = 32,

    AuthChanged = 64,
}

/// <summary>Outcome of one entry.</summary>
/// <param name="RequestId">Who waits for it; 0 if nobody can.</param>
/// <param name="Result">The answer to a request or a membership change.</param>
public readonly record struct AppliedEntry(ulong RequestId, ApplyResult Result)
{
    public ApplyEffects Effects { get; init; }

    /// <summary>Which v3 request it was; null if it was none, or if the database had it already.</summary>
    public RequestKind? Kind { get; init; }

    /// <summary>It was a membership entry, accepted or not.</summary>
    public bool IsConfChange { get; init; }

    /// <summary>Its request could be read only after <see cref="Protocol.Wire.UnknownFields.Remove"/>.</summary>
    public bool HasOddFields { get; init; }

    /// <summary>Set for a compaction: tells when its data is removed from the database. A physical one is answered only then.</summary>
    public CompactionHandle? Compaction { get; init; }

    /// <summary>The compaction's client wants to wait for <see cref="Compaction"/>.</summary>
    public bool AnswerWhenCompacted { get; init; }
}
