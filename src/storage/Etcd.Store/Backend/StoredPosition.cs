using Etcd.Bolt;
using Etcd.Foundation.Files;

namespace Etcd.Store.Backend;

/// <summary>How far a database has applied its log, read without changing the file.</summary>
/// <param name="Index">0 if nothing was applied yet.</param>
public readonly record struct StoredPosition(ulong Index, ulong Term)
{
    /// <exception cref="Foundation.CorruptException">The file is damaged.</exception>
    /// <exception cref="BackendLockedException">A running server has it.</exception>
    public static StoredPosition Read(IFileSystem files, string path) => DatabasePeek.Read(files, path, reading =>
        reading.TryGetBucket(BucketNames.Of(Bucket.Meta), out BoltBucket meta)
            ? new StoredPosition(
                DatabaseSchema.ReadNumber(meta, BucketNames.ConsistentIndex, path), DatabaseSchema.ReadNumber(meta, BucketNames.Term, path))
            : default);
}
