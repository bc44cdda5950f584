using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>Why no signature vouches for a line.</summary>
public enum Doubt
{
    /// <summary>No checkpoint follows it.</summary>
    Unsigned,

    /// <summary>After a crash or a disk error, the member continued from an earlier line.</summary>
    Abandoned,

    /// <summary>The member crashed before it had signed the line, and signed what it found at its next start.</summary>
    SignedLate,

    /// <summary>A problem lies between it and the next signature, or the key is not trusted.</summary>
    Broken,
}

public sealed record UnverifiedLines(LineRange Lines, Doubt Why);

/// <summary>The result of a verification. Every line that was read is either verified or in <see cref="Unverified"/>.</summary>
/// <param name="Problems">Signs of tampering or damage, each with its place.</param>
/// <param name="Notes">What the members recorded of their own crashes.</param>
public sealed record Verification(IReadOnlyList<ChainReport> Chains, IReadOnlyList<string> Problems, IReadOnlyList<string> Notes)
{
    public required IReadOnlyList<UnverifiedLines> Unverified { get; init; }

    /// <summary>The newest kept checkpoint of each chain that is in none of the files.</summary>
    public required IReadOnlyList<AuditLine> Absent { get; init; }

    /// <summary>The given public keys that have signed none of the files.</summary>
    public required IReadOnlyList<string> UnusedKeys { get; init; }

    /// <summary>The names of the files that have no whole line.</summary>
    public required IReadOnlyList<string> EmptyFiles { get; init; }

    /// <summary>Every line is verified, and nothing shows that the members wrote, or should have written, others.</summary>
    public bool IsComplete => Unverified.Count + Absent.Count + UnusedKeys.Count + EmptyFiles.Count == 0 && !OpenGaps.Any()
        && Chains.All(static chain => chain is { FirstSequence: <= 1, Lost: 0, LostAtMost: 0 });

    /// <summary>The <c>audit.gap</c> lines of all chains.</summary>
    public required IReadOnlyList<AuditLine> Gaps { get; init; }

    /// <summary>The gaps in raft's entries that no other member's log covers. Every member that joins begins with a gap.</summary>
    public IEnumerable<AuditLine> OpenGaps => Gaps.Where(gap => !IsRestore(gap) && !Chains.Any(chain => Covers(chain, gap)));

    /// <summary>In the order of reading.</summary>
    internal LineRange[] Verified { get; init; } = [];

    /// <summary>Such a line is all that any member can record of a restore.</summary>
    public static bool IsRestore(AuditLine gap) => gap.Text("cause") == "restore";

    /// <summary>Whether hashes lead from this line to a signature of its chain, by a trusted key if any were given.</summary>
    public bool IsVerified(Place place)
    {
        int low = 0, high = Verified.Length;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = Verified[middle].Last.Ordinal < place.Ordinal ? (middle + 1, high) : (low, middle);
        }
        return low < Verified.Length && Verified[low].First.Ordinal <= place.Ordinal;
    }

    private bool Covers(ChainReport chain, AuditLine gap) =>
        chain.First.Chain != gap.Chain && chain.First.Time <= gap.Time && chain.LastSigned.Text("clusterId") == gap.Text("clusterId")
        && chain.LastSigned.Number("index") >= gap.Number("lastIndex")
        && !Gaps.Any(other => other.Chain == chain.First.Chain && other.Text("clusterId") == gap.Text("clusterId") && !IsRestore(other)
            && other.Number("firstIndex") <= gap.Number("lastIndex") && gap.Number("firstIndex") <= other.Number("lastIndex"));
}
