using Etcd.Archive;
using Etcd.Foundation;

namespace Etcd.Api.Archiving;

/// <summary>Judges an archive's status, for the status call and the metrics alike.</summary>
internal static class ArchiveHealth
{
    /// <summary>Also in Etcd.Doctor's ArchiveCheck and in the alert EtcdArchiveLags.</summary>
    private static readonly TimeSpan s_longestLag = TimeSpan.FromMinutes(1);

    /// <summary>A proof of a large database takes a while, whatever the interval.</summary>
    private static readonly TimeSpan s_proofAllowance = TimeSpan.FromHours(1);

    public static bool HasProofFailed(ArchiveStatus status) => status.LastProof is { Failure.Length: > 0 };

    public static bool IsProofOverdue(ArchiveStatus status, DateTimeOffset now) =>
        status.ProofInterval > TimeSpan.Zero && status.Spans is [var oldest, ..]
        && (now - (status.LastProof?.LastPassed ?? oldest.From.Time) - s_proofAllowance) / 2 > status.ProofInterval;

    public static IEnumerable<ArchiveProblem> ProblemsOf(ArchiveStatus status, DateTimeOffset now)
    {
        foreach (ArchiveProblem problem in status.Problems)
            yield return problem;
        // A job that fails has the better explanation.
        if (status.Lag >= s_longestLag && status.Problems.Count == 0)
        {
            string lag = GoDuration.Format(TimeSpan.FromSeconds((long)status.Lag.TotalSeconds));
            yield return new ArchiveProblem(
                $"the writes of the last {lag} cannot be restored yet",
                "wait if the log says that a base is being written; else check the speed of the store, and that the cluster has a leader");
        }
        if (HasProofFailed(status))
        {
            yield return new ArchiveProblem(
                $"the last proof failed: {status.LastProof!.Failure}",
                $"save a snapshot, then run `etcdutl archive verify {status.Url}`; the cluster writes a new base and tries again");
        }
        else if (IsProofOverdue(status, now))
        {
            yield return new ArchiveProblem(
                $"no proof has passed for more than twice --archive-proof-interval ({GoDuration.Format(status.ProofInterval)})",
                $"look for \"proof\" in the writer's log; `etcdutl archive verify {status.Url}` checks the archive meanwhile");
        }
    }
}
