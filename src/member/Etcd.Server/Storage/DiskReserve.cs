using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Store.AtRest;

namespace Etcd.Server.Storage;

/// <summary>A file that keeps some room on the database's disk, and is deleted when a commit finds the disk full. Deletions, compaction and
/// defragmentation need room before they make any. Thread-safe.</summary>
/// <remarks>Once it is spent, other writes are refused until the disk has twice its size free: they would use the room up.</remarks>
internal sealed class DiskReserve(IFileSystem files, MemberOptions options, Logger log) : IDisposable
{
    // Every etcd, in Go too, deletes files with this prefix at its start.
    private readonly string _path = Path.Combine(options.SnapDirectory, MemberLayout.Reserve);
    private readonly long _bytes = options.WalSegmentBytes / 2;
    private readonly Lock _lock = new();
    private volatile State _state;

    private enum State
    {
        Missing,
        Held,
        Spent,
        Closed,
    }

    public bool IsSpent => _state == State.Spent && !HasRoom;

    /// <summary>What the database's disk has free; null if that is unknown.</summary>
    public long? FreeBytes => files.FreeBytes(options.SnapDirectory);

    private bool HasRoom => FreeBytes >= 2 * _bytes;

    /// <summary>Whether the database's disk has so much room; true if that is unknown.</summary>
    public bool HasFree(long bytes) => !(FreeBytes < bytes);

    /// <summary>A disk on which no write has failed yet, at least since the start, and one soon will.</summary>
    public IEnumerable<HealthProblem> FindProblems()
    {
        long needed = options.WalSegmentBytes;
        string? directory = !IsSpent && !HasFree(needed - (_state == State.Held ? _bytes : 0)) ? options.DataDirectory
            : options.WalDirectory.Length > 0 && files.FreeBytes(options.WalDirectory) < needed ? options.WalDirectory
            : null;
        if (directory is null)
            yield break;
        yield return new(Severity.Error, "has a nearly full disk")
        {
            Cause = $"{directory} has less than {needed / 1_000_000} MB free",
            Fix = "free some space on that disk",
        };
    }

    /// <summary>Called regularly: makes the file if there is room for it.</summary>
    public void Look()
    {
        lock (_lock)
        {
            if (_state is State.Held or State.Closed || !options.Backend.KeepsDiskReserve || !HasRoom)
                return;
            try
            {
                using IFile file = files.OpenFile(_path, FileOpenMode.Truncate);
                file.Preallocate(_bytes);
                _state = State.Held;
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                log.Warn("cannot keep a reserve on the disk; the member runs without one", ("path", _path), LogField.Error(problem));
                Delete(next: State.Closed);
            }
        }
    }

    /// <summary>The disk is full.</summary>
    public void Spend()
    {
        lock (_lock)
        {
            if (_state != State.Held)
                return;
            Delete(next: State.Spent);
            log.Warn("freed the disk's reserve, so that deletions and compactions work; other writes need more free space", ("needed-free-bytes", 2 * _bytes));
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            if (_state == State.Held)
                Delete(next: State.Closed);
            _state = State.Closed;
        }
    }

    private void Delete(State next)
    {
        _state = next;
        try
        {
            files.DeleteFile(_path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            log.Warn("cannot delete the disk's reserve", ("path", _path), LogField.Error(problem));
        }
    }
}
