namespace Etcd.Server.Leading;

/// <summary>A term in which this member leads. What is proposed with it enters the log in that term or not at all.</summary>
/// <remarks>So a leader that was paused does no harm with what it believed: raft would forward an ordinary proposal to its
/// successor.</remarks>
/// <param name="Cancellation">For a job: cancelled soon after the term ends, and when the member stops.</param>
internal readonly record struct LeaderTerm(ulong Number, CancellationToken Cancellation);
