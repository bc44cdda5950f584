using Etcd.Foundation.Logging;
using Etcd.Store.Backend;

namespace Etcd.Server.Storage;

/// <summary>Passes what the backend reports to the observer, says when the disk is full, and stops the member when a commit failed for good.</summary>
internal sealed class CommitRelay(ICommitObserver observer, DiskReserve reserve, string databasePath, Logger log) : ICommitObserver
{
    // Committing thread only.
    private bool _isFull;
    private volatile Action<Exception>? _stop;
    private volatile IOException? _failure;

    /// <summary>What to do about a failed commit; set once the member runs. It is also done for an earlier disk error.</summary>
    public void OnFailure(Action<Exception> stop)
    {
        _stop = stop;
        if (_failure is { } earlier)
            stop(earlier);
    }

    public void Committed(in CommitReport report)
    {
        if (_isFull && !reserve.IsSpent)
        {
            log.Info("the disk has room again; writes are accepted", ("path", databasePath));
            _isFull = false;
        }
        observer.Committed(report);
        if (log.IsEnabled(LogLevel.Debug))
            log.Debug("committed to the database", ("operations", report.Operations), ("took", report.Total), ("writing-took", report.Write));
    }

    public void OutOfSpace(IOException reason)
    {
        // Commits are tried again several times a second.
        if (!_isFull)
            log.Error("no space left on device; writes are refused until the disk has room", ("path", databasePath), LogField.Error(reason));
        _isFull = true;
        reserve.Spend();
        observer.OutOfSpace(reason);
    }

    public void SnapshotRead(TimeSpan elapsed) => observer.SnapshotRead(elapsed);

    public void Failed(Exception reason)
    {
        observer.Failed(reason);
        _failure = reason as IOException; // A start that meets damage repairs it, and opens the database again.
        _stop?.Invoke(reason);
    }
}
