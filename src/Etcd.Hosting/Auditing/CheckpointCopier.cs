using Etcd.Archive;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Foundation.Logging;

namespace Etcd.Hosting.Auditing;

/// <summary>Copies the audit log's checkpoints to the archive, where they show a log whose end was cut off
/// (docs/formats/audit.md#in-the-archive).</summary>
/// <param name="newest">The last checkpoint that is on the member's disk.</param>
internal sealed class CheckpointCopier(Func<AuditLine?> newest, IObjectStore store, Logger log) : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1), s_retry = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private AuditLine? _copied;
    private bool _keepsCopied, _isFailing;

    public CheckpointCopier Start()
    {
        _running = RunAsync();
        return this;
    }

    /// <summary>After the member has stopped: copies its last checkpoint, if the archive responds soon.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        using var patience = new CancellationTokenSource(s_stopPatience);
        await CopyAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Each copy replaces the one before, except for the first of a run and of a day.</summary>
    public async Task CopyAsync(CancellationToken cancellationToken)
    {
        if (newest() is not { } checkpoint || checkpoint == _copied)
            return;
        try
        {
            await store.CreateAsync(ArchivedCheckpoints.NameOf(checkpoint),
                (byte[])[.. checkpoint.Bytes.Span, (byte)'\n'], cancellationToken);
            AuditLine? replaced = _keepsCopied ? null : _copied;
            (_keepsCopied, _copied) = (_copied?.Time.UtcDateTime.Date != checkpoint.Time.UtcDateTime.Date, checkpoint);
            if (replaced is not null)
                await store.DeleteAsync([ArchivedCheckpoints.NameOf(replaced)], cancellationToken);
            _isFailing = false;
        }
        catch (ArchiveException problem) when (_copied != checkpoint)
        {
            if (!_isFailing)
                log.Warn("failed to copy the audit checkpoint to the archive; trying again", ("error", problem.Message));
            _isFailing = true;
        }
        catch (ArchiveException)
        {
            _isFailing = false; // A bucket may forbid deletions, and then keeps every checkpoint.
        }
    }

    private async Task RunAsync()
    {
        while (true)
        {
            await Task.Delay(_isFailing ? s_retry : s_interval, _stopping.Token);
            await CopyAsync(_stopping.Token);
        }
    }
}
