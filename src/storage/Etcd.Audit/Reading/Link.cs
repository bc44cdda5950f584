using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>What the verifier keeps of a line.</summary>
/// <param name="Signed">The line, if it is a checkpoint that the key of its chain has signed.</param>
/// <param name="Flaw">What is wrong with the line itself.</param>
internal readonly record struct Link(Place Place, long Sequence, LineHash Hash, LineHash Previous, AuditLine? Signed, string? Flaw)
{
    /// <summary>It is not a line of an audit log, so it has no number and no hashes.</summary>
    public bool IsJunk { get; private init; }

    /// <summary>No signed line precedes it in its file.</summary>
    public bool BeginsFile { get; init; }

    public LineRange Range => new(Place, Place);

    public static Link Junk(Place place) => new(place, 0, default, default, null, "this is not a line of an audit log") { IsJunk = true };
}
