using System.Numerics;

namespace Etcd.RaftChecks.Model;

/// <summary>What the rules remember about a cluster, whatever its members forget.</summary>
/// <param name="Committed">The longest log that any member has called committed.</param>
/// <param name="TermsWithLeader">One bit for each term.</param>
internal sealed record History(LogPrefix Committed, BigInteger TermsWithLeader)
{
    public ulong CommitTerm => Committed.Last.Term;

    /// <summary>The highest term that has had a leader; 0 if none has.</summary>
    public ulong LeaderTerm => (ulong)Math.Max(0, TermsWithLeader.GetBitLength() - 1);

    public Input.Read NewRead() => new(Committed.Index, LeaderTerm);
}
