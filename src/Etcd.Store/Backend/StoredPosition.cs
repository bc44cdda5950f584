using Etcd.Bolt;
using Etcd.Foundation.Files;

namespace Etcd.Store.Backend;

/// <summary>How far a database has applied its log, read without changing the file.</summary>
/// <param name="Index">0 if nothing was applied yet.</param>
public readonly record struct StoredPosition(ulong Index, ulong Term)
{
    /// <exception cref="Foundation.CorruptException">The file is damaged.</exception>
    /// <exception cref="BackendLockedException">A running server has it.</exception>
    public static StoredPosition Read(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return default;
        using (IFile file = files.OpenFile(path, FileOpenMode.Read))
        {
            // The first commit makes it longer than these pages; they may be half written if the first start was cut off.
            if (file.Length <= 4L * Environment.SystemPageSize)
                return default;
        }
        try
        {
            using BoltDatabase database = BoltDatabase.Open(files, path, new BoltOptions { ReadOnly = true, LockTimeout = DatabaseSchema.LockPatience });
            using BoltReadTransaction reading = database.BeginRead();
            if (!reading.TryGetBucket(BucketNames.Of(Bucket.Meta), out BoltBucket meta))
                return default;
            return new StoredPosition(DatabaseSchema.ReadNumber(meta, BucketNames.ConsistentIndex, path), DatabaseSchema.ReadNumber(meta, BucketNames.Term, path));
        }
        catch (BoltException exception) when (exception.Error == BoltError.LockTimeout)
        {
            throw new BackendLockedException(path, exception);
        }
    }
}
