using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.CatchingUp;
using Etcd.Wal;
using Etcd.Wal.Indexing;

namespace Etcd.Server.Workers;

/// <summary>Deletes the oldest log segments, snapshots and received databases when there are more than the member keeps. A loop of its own.</summary>
internal sealed class FilePurger(
    IFileSystem files, EntryIndex entries, SegmentHold hold, MemberOptions options, MemberEnd end, Logger log, CancellationToken stopping)
    : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly IOwnerLoop _loop = options.Executor.NewLoop("etcd-purge", end.Fail);
    private volatile bool _isDue;

    public void Start()
    {
        Purge(beforeClosing: null); // A member that never runs for long must lose its old files, too.
        _loop.Start(Step);
    }

    /// <summary>Called every <see cref="Interval"/>.</summary>
    public void Look()
    {
        _isDue = true;
        _loop.Wake();
    }

    public void Dispose() => _loop.Dispose();

    private void Step()
    {
        if (!_isDue || stopping.IsCancellationRequested)
            return;
        _isDue = false;
        Purge(segment => segment.FreeSlowly(stopping));
    }

    private void Purge(Action<IFile>? beforeClosing)
    {
        try
        {
            Purge(options.SnapDirectory, PurgeKind.Databases, options.MaxSnapshotFiles);
            Purge(options.SnapDirectory, PurgeKind.Snapshots, options.MaxSnapshotFiles);
            string? held = hold.FindOldest(files.FreeBytes(options.LogDirectory));
            if (Purge(options.LogDirectory, PurgeKind.Segments, options.MaxWalFiles, beforeClosing, held) is [.., var newest])
                entries.Forget(newest);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.Warn("failed to purge files", LogField.Error(exception));
        }
    }

    /// <returns>The paths deleted.</returns>
    private IReadOnlyList<string> Purge(
        string directory, PurgeKind kind, int maxFiles, Action<IFile>? beforeClosing = null, string? keptPath = null)
    {
        PurgeResult result = FilePurge.Run(files, directory, kind, maxFiles, beforeClosing, keptPath);
        foreach (string path in result.Deleted)
            log.Info("purged", ("path", path));
        if (result.BlockedBy is not null)
            log.Warn("failed to lock file", ("path", result.BlockedBy));
        return result.Deleted;
    }
}
