using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>What the files show of one chain.</summary>
/// <param name="First">Its first checkpoint among them.</param>
public sealed record ChainReport(AuditLine First)
{
    public long FirstSequence { get; internal set; }

    /// <summary>Its last checkpoint among them. Lines after it are not signed yet.</summary>
    public AuditLine LastSigned { get; internal set; } = First;

    public long LastSequence { get; internal set; }

    /// <summary>Its last line is the signed one of an orderly stop, so that run of the member has no further line.</summary>
    public bool EndsWithStop => LastSigned.Sequence == LastSequence && LastSigned.Verb == Checkpoint.Stop;

    /// <summary>Lines that the member counted as lost.</summary>
    public long Lost { get; internal set; }

    /// <summary>An upper bound for lines that it could not count.</summary>
    public long LostAtMost { get; internal set; }

    /// <summary>Its key is one that the verifier was given.</summary>
    public bool IsTrusted { get; internal set; }

    /// <summary>The newest checkpoint that was kept elsewhere; null without one.</summary>
    public AuditLine? Kept { get; internal set; }
}
