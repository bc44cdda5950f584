using Etcd.Foundation.Files;

namespace Etcd.Wal.Snapshots;

/// <summary>A database being received from the leader, written to a temporary file until it is complete.</summary>
/// <remarks>Disposed without <see cref="Complete"/>, it disappears. Not thread-safe.</remarks>
public sealed class IncomingDatabase : IDisposable
{
    private readonly IFileSystem _files;
    private readonly SnapshotDirectory _directory;
    private readonly string _path;
    private readonly IFile _file;
    private readonly BulkWriter _writer;
    private readonly SnapshotTimes _times;
    private readonly long _began;
    private bool _isComplete;

    internal IncomingDatabase(IFileSystem files, SnapshotDirectory directory, string path, SnapshotTimes times)
    {
        (_times, _began) = (times, times.Begin());
        _files = files;
        _directory = directory;
        _path = path;
        _file = files.OpenFile(path, FileOpenMode.Truncate);
        _writer = new BulkWriter(_file, finalBytes: 0); // It is read next, and the database that it replaces is not.
    }

    /// <summary>Where the bytes are until <see cref="Complete"/>.</summary>
    public string TemporaryPath => _path;

    /// <summary>Bytes received so far.</summary>
    public long Length => _writer.Length;

    /// <summary>Waits for the disk.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public void Write(ReadOnlySpan<byte> bytes) => _writer.Append(bytes);

    /// <summary>Gives the file its final name; durable when this returns.</summary>
    /// <param name="index">Raft index of the snapshot. If its database is there already, that one stays.</param>
    /// <returns>The path.</returns>
    /// <exception cref="IOException">The disk refused.</exception>
    public string Complete(ulong index)
    {
        long written = _times.Begin();
        _file.Sync();
        _times.End(SnapshotWork.DatabaseSync, written);
        string path = _directory.DatabasePath(index);
        if (!_files.FileExists(path))
        {
            _files.Rename(_path, path);
            _isComplete = true;
        }
        // Also for a file that is there: the attempt that renamed it may have ended before this sync.
        _directory.SyncDirectory();
        _times.End(SnapshotWork.DatabaseSave, _began);
        return path;
    }

    public void Dispose()
    {
        _file.Dispose();
        if (!_isComplete)
            _files.DeleteFile(_path);
    }
}
