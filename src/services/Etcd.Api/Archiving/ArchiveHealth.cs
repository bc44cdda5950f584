using Etcd.Archive;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;
using Etcd.Server;

namespace Etcd.Api.Archiving;

/// <param name="Summary">As <see cref="HealthProblem.Summary"/>: it is public.</param>
/// <param name="Message">For root.</param>
internal sealed record ArchiveFinding(string Check, Severity Level, string Summary, string Message, string Fix)
    : Problem(Message, Fix)
{
    /// <summary>It casts no doubt on a restore of the newest moment.</summary>
    public bool SparesNewest { get; init; }
}

/// <summary>Judges an archive's status, for the health checks, the status call and the metrics alike.</summary>
internal static class ArchiveHealth
{
    private const string Writing = "archive-writing", History = "archive-history", Proof = "archive-proof", Retention = "archive-retention";

    /// <summary>Also in the alert EtcdArchiveForked.</summary>
    private const string Fork = "archive-fork";

    /// <summary>Also in the alert EtcdArchiveLags.</summary>
    private static readonly TimeSpan s_longestLag = TimeSpan.FromMinutes(1);

    /// <summary>Also in the alert EtcdArchiveGap. Nothing can close a gap, so the warning has to end by itself.</summary>
    private static readonly TimeSpan s_recent = TimeSpan.FromHours(1);

    /// <summary>A proof of a large database takes a while, whatever the interval.</summary>
    private static readonly TimeSpan s_proofAllowance = TimeSpan.FromHours(1);

    public static void Declare(IMember member, TimeProvider clock)
    {
        foreach (string check in (string[])[Fork, Writing, History, Proof, Retention])
        {
            member.Health.Add(check, HealthRisk.Restore, () => ProblemsOf(member.Archive!, clock.GetUtcNow())
                .Where(found => found.Check == check)
                .Select(static found => new HealthProblem(found.Level, found.Summary)
                {
                    Cause = found.Message,
                    Fix = found.Fix,
                    Etcdctl = ["archive", "status"],
                }));
        }
    }

    public static bool HasProofFailed(ArchiveStatus status) => status.LastProof is { Failure.Length: > 0 };

    public static bool IsProofOverdue(ArchiveStatus status, DateTimeOffset now) =>
        status.ProofInterval > TimeSpan.Zero && status.Spans is [var oldest, ..]
        && (now - (status.LastProof?.LastPassed ?? oldest.From.Time) - s_proofAllowance) / 2 > status.ProofInterval;

    /// <summary>Nothing is wrong, except that the first base is not complete.</summary>
    public static bool IsStarting(ArchiveStatus status) =>
        status is { Spans.Count: 0, Problems.Count: 0, Loss: null, Fork: null, Fence: null, Ahead: null } && status.Lag < s_longestLag;

    /// <remarks>A fenced cluster stops archiving on purpose. The member's own check reports the fence, also without an archive.</remarks>
    public static IEnumerable<ArchiveFinding> ProblemsOf(ArchiveStatus status, DateTimeOffset now) => status.Fence is not null
        ? []
        : OfFork(status).Concat(OfWriting(status)).Concat(OfHistory(status, now)).Concat(OfProof(status, now))
            .Concat(OfRetention(status).Select(static found => found with { SparesNewest = true }));

    private static IEnumerable<ArchiveFinding> OfFork(ArchiveStatus status)
    {
        if (status.Fork is { } fork)
            yield return new(Fork, Severity.Error, "shares its archive with another running cluster", fork.Message, fork.Fix);
        if (status.IgnoredFence is { } fence)
            yield return new(Fork, Severity.Warning, "has a fence in its archive that it cannot verify", fence.Message, fence.Fix);
    }

    private static IEnumerable<ArchiveFinding> OfWriting(ArchiveStatus status)
    {
        const string Wait =
            "wait if the cluster was restored in the last minute, or the log says that a base is being written; "
            + "else check the speed of the store, and that the cluster has a leader";
        bool lags = status.Lag >= s_longestLag;
        // A job that fails has the better explanation.
        if (status.Problems.Count > 0)
        {
            return status.Problems.Select(problem => lags
                ? new ArchiveFinding(Writing, Severity.Error, "cannot archive new writes", problem.Message, problem.Fix)
                : new ArchiveFinding(Writing, Severity.Warning, "has an archive job that fails", problem.Message, problem.Fix));
        }
        if (status.Ahead is { } ahead)
        {
            string message = $"the archive reaches revision {ahead.Revision}, and has entries that this member lacks";
            string fix =
                ShellLine.Of($"start the other members, so that this one catches up. If they are lost, the archive has the newest data: "
                + $"`etcdutl archive list {status.Url}` shows it");
            return [new(Writing, Severity.Warning, "is behind its archive", message, fix)];
        }
        if (lags)
        {
            // Doctor and `etcdctl archive status` know this finding by its texts, and compare it with the other members' views.
            string lag = GoDuration.Format(TimeSpan.FromSeconds((long)status.Lag.TotalSeconds));
            string message = $"the writes of the last {lag} cannot be restored yet";
            return [new(Writing, Severity.Warning, "has an archive that lags", message, Wait)];
        }
        return status.Spans.Count > 0 ? []
            : !status.IsRead
                ? [new(Writing, Severity.Unknown, "has not found its data in the archive yet", "the backup is unconfirmed", Wait)]
                : [new(Writing, Severity.Warning, "has no complete base in its archive yet", "nothing can be restored yet", Wait)];
    }

    private static IEnumerable<ArchiveFinding> OfHistory(ArchiveStatus status, DateTimeOffset now)
    {
        if (status.MissingKey is { } key)
        {
            yield return new(History, Severity.Warning, "has archived moments that its keys do not open", key.Message, key.Fix)
            {
                SparesNewest = true,
            };
        }
        if (status.Loss is { } loss)
        {
            Severity level = status.Spans.Count == 0 ? Severity.Error : Severity.Warning;
            yield return new(History, level, "has lost history from its archive", loss.Message, loss.Fix);
        }
        else if (status.Spans.LastOrDefault(static span => span.FollowsGap) is { } after && now - after.From.Time < s_recent)
        {
            yield return new(
                History, Severity.Warning, "has a recent gap in its archive",
                $"the moments just before revision {after.From.Revision} cannot be restored",
                "look for \"gap\" in the writer's log, which names the cause; this warning ends an hour after the gap")
            {
                SparesNewest = true,
            };
        }
    }

    private static IEnumerable<ArchiveFinding> OfProof(ArchiveStatus status, DateTimeOffset now)
    {
        if (HasProofFailed(status))
        {
            yield return new(
                Proof, Severity.Error, "has an archive that may not restore the cluster's data",
                $"the last proof failed: {status.LastProof!.Failure}",
                ShellLine.Of($"save a snapshot, then run `etcdutl archive verify {status.Url}`; "
                    + $"the cluster writes a new base and tries again"));
        }
        else if (IsProofOverdue(status, now))
        {
            yield return new(
                Proof, Severity.Warning, "has an archive whose proof is overdue",
                $"no proof has passed for more than twice --archive-proof-interval ({GoDuration.Format(status.ProofInterval)})",
                ShellLine.Of($"look for \"proof\" in the writer's log; "
                    + $"`etcdutl archive verify {status.Url}` checks the archive meanwhile"));
        }
    }

    private static IEnumerable<ArchiveFinding> OfRetention(ArchiveStatus status) => status.Versioning is { } kept
        ? [new(Retention, Severity.Warning, "archives to a bucket that may keep deleted objects", kept.Message, kept.Fix)]
        : [];
}
