using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.FailPoints;

namespace Etcd.Store.Backend;

/// <summary>Two ways to remove every deleted byte from the database file while it is in use (ADR 0025). Both are sequences of steps,
/// between which reads, writes and commits go on. One at a time.</summary>
/// <remarks>A step throws <see cref="IOException"/> if the disk refuses, for example because it is full; nothing is lost.</remarks>
public static class FileCleaning
{
    /// <summary>A step reads and syncs so much, and a sync of the log may have to wait for both.</summary>
    public static int StepBytes => Limit.Of(1 << 20, least: 1024);

    /// <summary>Replaces the file by a packed copy, which has the current data key. Compactions wait meanwhile. Commits wait for the
    /// last step, and for each step once writes have doubled the copy.</summary>
    /// <param name="stepBytes">How much a step copies, about.</param>
    /// <returns>After each step, the length of the copy. Ending early deletes the copy.</returns>
    public static IEnumerable<long> Rewrite(BatchingBackend backend, long stepBytes) => Rewrite(backend, stepBytes, () => backend.NextKey);

    /// <summary>As <see cref="Rewrite(BatchingBackend, long)"/>, for a member that serves.</summary>
    /// <exception cref="NearQuotaException">A compaction waits for the copy, and the database has taken half of the room that its quota
    /// had left. The copy is deleted.</exception>
    public static IEnumerable<long> RewriteWithinQuota(BatchingBackend backend, long stepBytes, Func<bool> isCompactionWaiting)
    {
        long before = backend.LiveBytes;
        foreach (long length in Rewrite(backend, stepBytes))
        {
            long grown = backend.LiveBytes - before;
            if (grown > stepBytes && backend.HasTakenHalfOfTheRoom(grown) && isCompactionWaiting())
                throw new NearQuotaException($"it grew by {grown >> 20} MiB while a compaction waited for the copy, and nears its quota");
            yield return length;
        }
    }

    /// <summary>Replaces the file by a plain copy, which Go's etcd reads.</summary>
    public static void Decrypt(BatchingBackend backend)
    {
        foreach (long _ in Rewrite(backend, StepBytes, static () => null))
        {
        }
    }

    /// <summary>What <see cref="Rewrite(BatchingBackend, long)"/> adds by encrypting a plain file. It reads the whole file.</summary>
    public static long BytesAddedByEncryption(BatchingBackend backend)
    {
        if (backend.Key is not null)
            return 0;
        using BoltReadTransaction reading = backend.BetweenCommits(static current => current.BeginRead());
        BoltCursor records = reading.Bucket(BucketNames.Of(Bucket.Key)).Cursor();
        long bytes = 0;
        for (bool found = records.First(); found; found = records.Next())
            bytes += Cipher.OverheadBytes;
        return bytes;
    }

    /// <summary>Overwrites with zeros what was deleted before this call. It needs no room on the disk.</summary>
    /// <param name="stepBytes">How much of the file a step looks at.</param>
    /// <returns>After each step: true if it did something, false if it waits for a reader that still sees old pages.</returns>
    public static IEnumerable<bool> Erase(BatchingBackend backend, long stepBytes)
    {
        Commit(backend);
        (BoltDatabase erased, ulong transaction) = backend.BetweenCommits(static current => (current, current.Statistics.TransactionId));
        while (erased.HasReadersBefore(transaction))
            yield return false;
        Commit(backend); // Frees the pages that those readers saw.
        for (long? offset = 0; offset is { } next;)
        {
            (erased, offset) =
                backend.BetweenCommits(current => (current, current.EraseFreePages(current == erased ? next : 0, stepBytes)));
            yield return true;
        }
    }

    private static IEnumerable<long> Rewrite(BatchingBackend backend, long stepBytes, Func<DataKey?> newKey)
    {
        // Every etcd, in Go too, deletes files with the prefix db.tmp at its start.
        string path = backend.File.Path + ".tmp.defrag";
        try
        {
            // Again if a snapshot from the leader replaces the database meanwhile.
            for (bool isDone = false; !isDone;)
            {
                Commit(backend);
                (BoltDatabase source, DatabaseFormat format) = KeepRecords(backend, keeps: true);
                backend.File.Files.DeleteFile(path);
                using BoltRewrite copy = source.BeginRewrite(path, BucketNames.Of(Bucket.Key));
                if (newKey() is var key && key != format.Key)
                    copy.Converter = new KeyChange(format, key);
                long seenBytes = source.InUseBytes, mostBytes = 2 * seenBytes;
                while (copy.SizeBytes <= mostBytes ? CopyNext(backend, source, copy, stepBytes)
                    : Outrun(backend, source, copy, stepBytes, addedBytes: Math.Max(source.InUseBytes - seenBytes, 0)))
                {
                    seenBytes = source.InUseBytes;
                    yield return copy.SizeBytes;
                }
                backend.ReleasePages(); // Or closing the map would, while commits wait.
                isDone = backend.BetweenCommits(current => current == source && Finish(backend, source, copy, path));
            }
        }
        finally
        {
            KeepRecords(backend, keeps: false);
            backend.File.Files.DeleteFile(path);
        }
    }

    private static (BoltDatabase, DatabaseFormat) KeepRecords(BatchingBackend backend, bool keeps) => backend.BetweenCommits(current =>
    {
        backend.KeepsRecords = keeps;
        return (current, backend.Format);
    });

    private static bool CopyNext(BatchingBackend backend, BoltDatabase source, BoltRewrite copy, long maxBytes)
    {
        using BoltReadTransaction? reading = backend.BetweenCommits(current => current == source ? source.BeginRead() : null);
        return reading is not null && copy.CopyNext(reading, maxBytes);
    }

    /// <summary>Writers that are faster than the copy would keep it from ending, and copying the rest at once would stop them for minutes.
    /// So they wait for one step at a time, which copies twice what they have added since the last.</summary>
    private static bool Outrun(BatchingBackend backend, BoltDatabase source, BoltRewrite copy, long stepBytes, long addedBytes) =>
        backend.BetweenCommits(_ =>
        {
            long before = source.InUseBytes;
            Commit(backend); // The commit loop may not get the lock between two steps.
            return CopyNext(backend, source, copy, stepBytes + (2 * (addedBytes + Math.Max(source.InUseBytes - before, 0))));
        });

    private static bool Finish(BatchingBackend backend, BoltDatabase source, BoltRewrite copy, string path)
    {
        Planted.Bug("DefragmentationDropsPending", backend.DropPending);
        Commit(backend);
        KnownPages known;
        using (BoltReadTransaction reading = source.BeginRead())
            known = copy.Finish(reading);
        FailPoint.Reach("defragBeforeRename");
        backend.ReplaceFile(path, known, isCopy: true);
        return true;
    }

    private static void Commit(BatchingBackend backend)
    {
        if (!backend.CommitNow())
            throw new IOException("defragmentation needs a commit, for which the disk has no room");
    }
}
