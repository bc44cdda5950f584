using Etcd.Bolt;
using Etcd.Foundation.Files;

namespace Etcd.Store.Backend;

/// <summary>The open database file, which a defragmentation or a snapshot from the leader replaces by another.</summary>
internal sealed class BackendFile : IDisposable
{
    private readonly BackendOptions _options;
    private readonly Action<Exception> _failed;
    private volatile BoltDatabase _database;

    /// <param name="failed">Told when the file takes no more writes, even if the caller takes that failure for a full disk.</param>
    public BackendFile(IFileSystem files, string path, BackendOptions options, Action<Exception> failed, out CommittedPages pages)
    {
        (Files, Path, _options, _failed) = (files, path, options, failed);
        (_database, pages) = DatabaseSchema.Open(files, path, options);
        _database.OnPoisoned(failed);
    }

    public IFileSystem Files { get; }

    public string Path { get; }

    public BoltDatabase Database => _database;

    /// <returns>Null if somebody has deleted the file, or changed its rights.</returns>
    public IFile? TryOpenAgain()
    {
        try
        {
            return Files.OpenFile(Path, FileOpenMode.ReadWrite);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Only between commits. After a failure it is unknown which of the two files has the name.</summary>
    /// <param name="newFile">A complete database file in the same directory; renamed.</param>
    /// <param name="known">From what has written it.</param>
    public CommittedPages Replace(string newFile, KnownPages? known)
    {
        Files.Rename(newFile, Path);
        Files.SyncDirectory(System.IO.Path.GetDirectoryName(Path)!);
        BoltDatabase old = _database;
        (_database, CommittedPages pages) = DatabaseSchema.Open(Files, Path, _options, known);
        _database.OnPoisoned(_failed);
        old.Dispose();
        SaveChecksums();
        return pages;
    }

    public void Dispose() => _database.Dispose();

    // They would otherwise be saved with the next write, which may be long.
    private void SaveChecksums()
    {
        if (_database.Checksums is null)
            return;
        try
        {
            using BoltWriteTransaction empty = _database.BeginWrite();
            empty.Commit();
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            // The next commit saves them.
        }
    }
}
