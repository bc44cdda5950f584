using Etcd.Encryption;
using Etcd.Foundation.Health;

namespace Etcd.Server.Encrypting;

/// <summary>Declares the health checks of a member that encrypts.</summary>
internal static class EncryptionChecks
{
    private static readonly string[] s_status = ["encryption", "status"];

    public static void Declare(HealthChecks checks, KeyRotation rotation, PeerKeys peers, PeerKeyPoll poll, Func<EncryptionStatus> status)
    {
        checks.Add("encryption-key", HealthRisk.Restart, () => OfKey(rotation), rotation.RefreshKeyAsync);
        checks.Add("encryption-peers", HealthRisk.Restore,
            () => peers.Mismatches.Select(OfPeer).Concat(peers.WithOtherRecoveryKey.Select(OfRecoveryKey)), poll.RefreshAsync);
        checks.Add("encryption-files", HealthRisk.Security, () => OfFiles(status(), rotation.RewriteProblem));
    }

    private static IEnumerable<HealthProblem> OfKey(KeyRotation rotation)
    {
        IReadOnlyList<UnusableSource> unusable = rotation.UnusableSources;
        foreach (UnusableSource source in unusable)
        {
            string summary = source.Wraps ? "cannot use a key source that new data keys need" : "cannot use one of its key sources";
            yield return new(Severity.Warning, summary)
            {
                Cause = source.Failure.Message,
                Fix = source.Wraps ? source.Failure.Fix
                    : $"if no backup needs it, remove {source.Location} from --encryption-key. Otherwise, {source.Failure.Fix}",
            };
        }
        if (rotation.KeyProblem is { } problem && (problem.PreventsStart || !unusable.Any(static source => source.Wraps)))
        {
            yield return problem.PreventsStart
                ? Describe(Severity.Error, "could not start again: its encryption key is missing, wrong or out of reach", problem)
                : Describe(Severity.Warning, "still needs a former encryption key", problem);
        }
        else if (rotation.IsCheckOverdue)
        {
            yield return new(Severity.Unknown, "has not been able to check its encryption key, so it may not start again")
            {
                Fix = "check that the source of --encryption-key responds",
                Etcdctl = s_status,
            };
        }
    }

    private static HealthProblem OfPeer(KeyMismatch mismatch) => mismatch.Failure is { } failure
        ? new(Severity.Warning, $"has no key for the snapshots and backups of member {mismatch.Peer.Title}")
        {
            Cause = failure.Message,
            Fix = "give all members the same --encryption-key, followed by a comma and each key that one of them has used so far. "
                + "To a credential, `etcd secret add encryption-key - --restart` adds a key",
        }
        : new(Severity.Warning, $"encrypts, and member {mismatch.Peer.Title} does not")
        {
            Fix = $"start {mismatch.Peer.Title} with the same --encryption-key",
        };

    private static HealthProblem OfRecoveryKey(string member) =>
        new(Severity.Warning, $"and member {member} differ in their recovery key, so none opens every backup")
        {
            Fix = "give all members the same --encryption-recovery-key",
            Etcdctl = s_status,
        };

    private static IEnumerable<HealthProblem> OfFiles(EncryptionStatus status, EncryptionProblem? problem)
    {
        if (problem is not null)
            yield return Describe(Severity.Warning, "has files that lack its current encryption key, and cannot replace them", problem);
        else if (status.PlainFiles.Count > 0)
            yield return new(Severity.Warning, "has not encrypted all its files yet") { Fix = "wait", Etcdctl = s_status };
        if (status.ArchiveHasPlainData == true) // The archive's own check reports that it has not been read.
        {
            yield return new(Severity.Warning, "encrypts, and its archive still has readable data")
            {
                Fix = "wait until retention has deleted the objects from before the switch; delete their old versions, too",
                Etcdctl = s_status,
            };
        }
    }

    private static HealthProblem Describe(Severity level, string summary, EncryptionProblem problem) =>
        new(level, summary) { Cause = problem.Cause ?? problem.Message, Fix = problem.Fix, Etcdctl = s_status };
}
