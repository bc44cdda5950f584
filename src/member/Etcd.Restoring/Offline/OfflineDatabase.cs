using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Restoring.Offline;

/// <summary>Opens database files that no server should have open.</summary>
/// <param name="files">The disk.</param>
/// <param name="lockTimeout">How long another process may keep its lock; null waits for ever.</param>
/// <param name="cancellation">Ends that wait.</param>
public sealed class OfflineDatabase(IFileSystem files, TimeSpan? lockTimeout, CancellationToken cancellation)
{
    /// <summary>How long etcd's tools wait for a lock unless told otherwise.</summary>
    public static TimeSpan DefaultLockTimeout { get; } = TimeSpan.FromSeconds(10);

    /// <summary>Opens a file that must exist, for reading.</summary>
    /// <exception cref="OfflineException">It is missing, in use or damaged.</exception>
    public BoltDatabase Read(string path) => Open(path, new BoltOptions { ReadOnly = true, LockTimeout = lockTimeout, InitialMapBytes = 0 }); // It will not grow.

    /// <summary>Opens a snapshot for reading. One from a pipe or a compressed file is first copied to the folder for
    /// temporary files.</summary>
    /// <param name="checksum">Of such a copy; null for a plain file, which stays unread.</param>
    /// <inheritdoc cref="Read(string)"/>
    public BoltDatabase Read(string path, Stream standardInput, out SnapshotChecksum? checksum)
    {
        checksum = null;
        if (path != SnapshotFile.Standard && !files.FileExists(path))
            return Read(path); // Says what is missing.
        using SnapshotFile snapshot = SnapshotFile.Open(files, path, standardInput);
        if (snapshot.IsPlain)
            return Read(path);
        string copy = Path.GetTempFileName();
        try
        {
            using (IFile target = files.OpenFile(copy, FileOpenMode.ReadWrite))
                checksum = snapshot.ReadInto(target, cancellation);
            return Read(copy);
        }
        finally
        {
            files.DeleteFile(copy); // It stays readable until the database is closed.
        }
    }

    /// <summary>Opens a file that must exist, for changes.</summary>
    /// <inheritdoc cref="Read(string)"/>
    public BoltDatabase Write(string path, long initialMapBytes = 0)
    {
        Read(path).Dispose(); // Opened for changes, an empty file would become an empty database.
        MemberChecksums.Verify(files, path);
        var options = new BoltOptions { LockTimeout = lockTimeout };
        return Open(path, initialMapBytes == 0 ? options : new BoltOptions { LockTimeout = lockTimeout, InitialMapBytes = initialMapBytes });
    }

    private BoltDatabase Open(string path, BoltOptions options)
    {
        if (!files.FileExists(path))
            throw new OfflineException(files.DirectoryExists(path) ? $"open {path}: is a directory" : $"open {path}: no such file or directory");
        if (FileStatus.IsStreamAt(path))
            throw new OfflineException($"open {path}: not a regular file", "this command cannot read a pipe: save it to a file first");
        try
        {
            return BoltDatabase.Open(files, path, options, cancellation);
        }
        catch (BoltException busy) when (busy.Error == BoltError.LockTimeout)
        {
            throw new OfflineException(
                $"cannot open database at {path}: timeout",
                "another process, probably etcd, has the file open: stop it first, or ask the running member with etcdctl (`defrag`, `snapshot save`)",
                busy);
        }
        catch (CorruptException damage)
        {
            throw Damaged(damage);
        }
    }

    /// <summary>A file that is not a database, or not a whole one.</summary>
    internal static OfflineException Damaged(CorruptException damage) =>
        new(damage.Message, "the file is damaged, cut off or no database of etcd; use another copy of it", damage);
}
