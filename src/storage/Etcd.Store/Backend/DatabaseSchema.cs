using System.Buffers.Binary;
using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;

namespace Etcd.Store.Backend;

/// <summary>What every etcd database file has: ten buckets, and its place in the raft log (docs/formats/disk.md#buckets).</summary>
internal static class DatabaseSchema
{
    private const long DefaultMapBytes = 10L << 30;

    // etcd waits for ever and warns after 10 s. A process that was just told to stop needs a moment; longer is a mistake to report.
    internal static readonly TimeSpan LockPatience = TimeSpan.FromSeconds(10);

    /// <summary>Opens or creates the file and creates the buckets that are missing.</summary>
    /// <exception cref="KeyException">The file is encrypted, and the keys do not open it.</exception>
    /// <param name="known">From what has just written the file; null if nothing in this process has.</param>
    public static (BoltDatabase Database, CommittedPages Pages) Open(
        IFileSystem files, string path, BackendOptions options, KnownPages? known = null)
    {
        // As etcd: enough address space that a database within its quota is never mapped anew.
        long mapBytes = options.QuotaBackendBytes > 0 ? options.QuotaBackendBytes + (options.QuotaBackendBytes / 10) : DefaultMapBytes;
        BoltDatabase database = OpenFile(files, path, known, new BoltOptions
        {
            InitialMapBytes = mapBytes,
            LockTimeout = LockPatience,
            ChecksumPath = options.ChecksumPath,
            Damaged = options.Damaged,
        });
        try
        {
            CreateMissingBuckets(database, options.Keys.Current);
            DatabaseFormat format;
            using (BoltReadTransaction reading = database.BeginRead())
            {
                format = DatabaseFormat.Read(reading, options.Keys, path);
                format.Altered = options.Damaged;
                format.Quarantine = format.EverQuarantined = options.ChecksumPath is null ? null : Quarantine.Read(reading);
            }
            return (database, new CommittedPages(database.BeginRead(), format));
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    private static BoltDatabase OpenFile(IFileSystem files, string path, KnownPages? known, BoltOptions options)
    {
        try
        {
            return BoltDatabase.Open(files, path, options, known, CancellationToken.None);
        }
        catch (BoltException exception) when (exception.Error == BoltError.LockTimeout)
        {
            throw new BackendLockedException(path, exception);
        }
    }

    public static (LogPosition Position, ConfState? ConfState) ReadPosition(CommittedPages pages, string path)
    {
        BoltBucket meta = pages.Bucket(Bucket.Meta);
        var position = new LogPosition(ReadNumber(meta, BucketNames.ConsistentIndex, path), ReadNumber(meta, BucketNames.Term, path));
        ConfState? confState = meta.TryGet(BucketNames.ConfState, out ReadOnlySpan<byte> json) ? ConfStateJson.Decode(json.ToArray(), path) : null;
        return (position, confState);
    }

    private static void CreateMissingBuckets(BoltDatabase database, DataKey? key)
    {
        bool isNew;
        using (BoltReadTransaction reading = database.BeginRead())
        {
            if (Enum.GetValues<Bucket>().All(bucket => reading.TryGetBucket(BucketNames.Of(bucket), out _)))
                return;
            isNew = !reading.Cursor().First();
        }
        using BoltWriteTransaction transaction = database.BeginWrite();
        foreach (Bucket bucket in Enum.GetValues<Bucket>())
            transaction.CreateBucketIfMissing(BucketNames.Of(bucket));
        if (isNew)
            new RecordEncoder(key).WriteHeader(transaction.Bucket(BucketNames.Of(Bucket.Meta)));
        transaction.Commit();
    }

    internal static ulong ReadNumber(BoltBucket meta, ReadOnlySpan<byte> name, string path)
    {
        if (!meta.TryGet(name, out ReadOnlySpan<byte> value))
            return 0;
        if (value.Length != sizeof(ulong))
            throw new CorruptException(path, -1, $"a number in bucket meta has {value.Length} bytes, expected {sizeof(ulong)}");
        return BinaryPrimitives.ReadUInt64BigEndian(value);
    }
}
