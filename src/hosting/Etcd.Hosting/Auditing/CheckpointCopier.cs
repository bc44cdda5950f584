using Etcd.Archive;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server;
using Etcd.Server.Workers;

namespace Etcd.Hosting.Auditing;

/// <summary>Copies the audit log's checkpoints to the archive, where they show a log whose end was cut off
/// (docs/formats/audit.md#in-the-archive).</summary>
/// <param name="newest">The last checkpoint that is on the member's disk.</param>
internal sealed class CheckpointCopier(Func<AuditLine?> newest, IObjectStore store, Logger log)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1), s_retry = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(2);

    private AuditLine? _copied;
    private bool _keepsCopied;
    private volatile ArchiveException? _failure;
    private volatile string? _conflict;

    /// <param name="lifetime">Ends after the member, whose stop signs a last checkpoint.</param>
    public static void Attach(Lifetime lifetime, Jobs jobs, IMember member, IObjectStore? archive, Logger log)
    {
        if (archive is null || member.Audit is not { } audit)
            return;
        // A copy of a member has its signing key, and its checkpoints would contradict the original's.
        AuditLine? Newest() => member.Archive is { Timeline: > 0 } ? audit.LastCheckpoint : null;
        var copier = new CheckpointCopier(Newest, archive, log.For("server/audit"));
        member.Health.Add("audit-archive", HealthRisk.Security, copier.FindProblems);
        lifetime.AwaitOnStop(copier.CopyLastAsync);
        jobs.Start(lifetime, "audit checkpoints", copier.RunAsync);
    }

    /// <summary>Gives up unless the archive responds soon.</summary>
    private async ValueTask CopyLastAsync()
    {
        using var patience = new CancellationTokenSource(s_stopPatience);
        await CopyAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Each copy replaces the one before, except for the first of a run and of a day.</summary>
    public async Task CopyAsync(CancellationToken cancellationToken)
    {
        if (newest() is not { } checkpoint || checkpoint == _copied)
            return;
        string name = ArchivedCheckpoints.NameOf(checkpoint);
        byte[] line = [.. checkpoint.Bytes.Span, (byte)'\n'];
        try
        {
            // An attempt that seemed to fail may have created it. Any other content is evidence, and must stay.
            bool isOurs = await store.CreateAsync(name, line, cancellationToken)
                || (await store.ReadAsync(name, ArchivedCheckpoints.MaxBytes, cancellationToken))?.SequenceEqual(line) == true;
            if (!isOurs)
                _conflict = $"{store.Url}/{name} is not the checkpoint that the member has signed with that number";
            AuditLine? replaced = _keepsCopied || !isOurs ? null : _copied;
            (_keepsCopied, _copied) = (!isOurs || _copied?.Time.UtcDateTime.Date != checkpoint.Time.UtcDateTime.Date, checkpoint);
            _failure = null;
            if (replaced is not null)
                await store.DeleteAsync([ArchivedCheckpoints.NameOf(replaced)], cancellationToken);
        }
        catch (ArchiveException problem) when (_copied != checkpoint)
        {
            if (_failure is null)
                log.Warn("failed to copy the audit checkpoint to the archive; trying again", ("error", problem.Message));
            _failure = problem;
        }
        catch (ArchiveException)
        {
            // A bucket may forbid deletions, and then keeps every checkpoint.
        }
    }

    public IEnumerable<HealthProblem> FindProblems()
    {
        if (_failure is { } failure)
        {
            yield return new HealthProblem(Severity.Warning, "cannot copy its audit checkpoints to the archive")
            {
                Cause = failure.Message,
                Fix = $"the member must be able to create objects under {ArchivedCheckpoints.Root}/ in it: {failure.Fix}",
            };
        }
        if (_conflict is { } conflict)
        {
            yield return new HealthProblem(Severity.Warning, "has an audit log that contradicts the archive")
            {
                Cause = conflict,
                Fix = "its files were set back or copied, or its last run could not save its checkpoint, as on a full disk; "
                    + "etcdutl audit verify with --archive-url shows which lines are affected. This warning stays until it restarts",
            };
        }
    }

    private async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await TimeProvider.System.DelayAligned(_failure is not null ? s_retry : s_interval, stopping);
            await CopyAsync(stopping);
        }
    }
}
