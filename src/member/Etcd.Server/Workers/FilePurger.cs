using System.Collections.Concurrent;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.CatchingUp;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Workers;

/// <summary>Deletes the oldest log segments, snapshots and received databases when there are more than the member keeps, and frees a
/// database that was replaced. A loop of its own.</summary>
/// <param name="startIndex">Of the snapshot from which the member has started.</param>
internal sealed class FilePurger(
    IFileSystem files, WriteAheadLog wal, ulong startIndex, SegmentHold hold, MemberOptions options, MemberEnd end, TimeProvider clock,
    Logger log, CancellationToken stopping) : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>With room for fewer segments than this, the member keeps no more than it needs and this number.</summary>
    private const int FewSegments = 2;

    /// <summary>How long a deleted file waits for its other users. A network file system may always report some.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10), s_poll = TimeSpan.FromMilliseconds(100);

    private readonly IOwnerLoop _loop = options.Executor.NewLoop("etcd-purge", end.Fail);
    private readonly ConcurrentQueue<(IFile File, long Since)> _discarded = new();
    private Pause? _pause;
    private volatile bool _isDue, _holdsSegments;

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

    /// <summary>Called much more often: segments that stay for another member must not fill the disk, or two members are down.
    /// Nor must those of a flood of writes.</summary>
    public void LookAtRoom()
    {
        long? freeBytes = files.FreeBytes(options.LogDirectory);
        if (IsShort(freeBytes) || (_holdsSegments && hold.LacksRoom(freeBytes)))
            Look();
    }

    /// <summary>Takes a file that has no name any more, and closes it.</summary>
    public void Discard(IFile file)
    {
        _discarded.Enqueue((file, clock.GetTimestamp()));
        _loop.Wake();
        if (stopping.IsCancellationRequested)
            CloseDiscarded(); // Perhaps after the last step.
    }

    public void Dispose()
    {
        _loop.Dispose();
        _pause?.Dispose();
        CloseDiscarded();
    }

    private bool IsShort(long? freeBytes) => freeBytes < FewSegments * options.WalSegmentBytes;

    private void CloseDiscarded()
    {
        while (_discarded.TryDequeue(out (IFile File, long Since) next))
            next.File.Dispose();
    }

    private void FreeDiscarded()
    {
        for (int left = _discarded.Count; left > 0 && _discarded.TryDequeue(out (IFile File, long Since) next); left--)
        {
            // If it were closed here, its last reader would free all of it at once: after a snapshot, that is the apply loop.
            if (next.File.HasOtherUsers && clock.GetElapsedTime(next.Since) < s_patience)
            {
                _discarded.Enqueue(next);
                (_pause ??= new Pause(_loop, clock)).Begin(s_poll);
                continue;
            }
            try
            {
                using (next.File)
                    next.File.FreeSlowly(stopping);
            }
            catch (IOException failure)
            {
                log.Warn("failed to free a deleted database in steps", LogField.Error(failure));
            }
        }
    }

    private void Step()
    {
        FreeDiscarded();
        if (!_isDue || stopping.IsCancellationRequested)
            return;
        _isDue = false;
        Purge(segment => segment.FreeSlowly(stopping));
    }

    private void Purge(Action<IFile>? beforeClosing)
    {
        try
        {
            PurgeSnapshots();
            long? freeBytes = files.FreeBytes(options.LogDirectory);
            string? held = hold.FindOldest(freeBytes);
            int kept = IsShort(freeBytes) ? Math.Min(options.MaxWalFiles, FewSegments) : options.MaxWalFiles;
            _holdsSegments = held is not null;
            if (Purge(options.LogDirectory, PurgeKind.Segments, kept, beforeClosing, held) is [.., var newest])
                wal.Index.Forget(newest);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.Warn("failed to purge files", LogField.Error(exception));
        }
    }

    /// <summary>Keeps the files of the snapshot from which the next start would begin. They may not be the newest, because a snapshot
    /// counts only once the log has recorded it.</summary>
    private void PurgeSnapshots()
    {
        ulong needed = Math.Max(startIndex, wal.ReleasedIndex);
        string database = new SnapshotDirectory(files, options.SnapDirectory).DatabasePath(needed);
        string? snapshot = files.List(options.SnapDirectory).FirstOrDefault(name => SnapshotDirectory.IndexOf(name) >= needed);
        Purge(options.SnapDirectory, PurgeKind.Databases, options.MaxSnapshotFiles, keptPath: database);
        Purge(options.SnapDirectory, PurgeKind.Snapshots, options.MaxSnapshotFiles, keptPath: snapshot);
    }

    /// <returns>The paths deleted.</returns>
    private IReadOnlyList<string> Purge(
        string directory, PurgeKind kind, int maxFiles, Action<IFile>? beforeClosing = null, string? keptPath = null)
    {
        PurgeResult result = FilePurge.Run(files, directory, kind, maxFiles, beforeClosing, keptPath);
        foreach (string path in result.Deleted)
            log.Info("purged", ("path", path));
        // A short disk asks for fewer segments than the log may need, twice a second.
        if (result.BlockedBy is not null && (kind != PurgeKind.Segments || maxFiles == options.MaxWalFiles))
            log.Warn("failed to lock file", ("path", result.BlockedBy));
        return result.Deleted;
    }
}
