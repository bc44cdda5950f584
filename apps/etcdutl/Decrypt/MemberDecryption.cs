using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Restoring.Offline;
using Etcd.Store.Backend;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcdutl.Decrypt;

/// <summary>Decrypts the files of a stopped member in place.</summary>
/// <remarks>Database, newest .snap and log are each replaced by one rename. A member with the key starts on any mixture of plain and
/// encrypted files, so a crash loses nothing, and a second run does the rest. The log comes last: until then it keeps Go's etcd
/// out.</remarks>
internal sealed class MemberDecryption(IFileSystem files, MemberFolders folders, OfflineDatabase databases, Keyring keys, Logger log)
{
    private readonly SnapshotDirectory _snapshots = new(files, folders.Snap);

    /// <returns>False if nothing was encrypted.</returns>
    /// <exception cref="KeyException">The key is missing or wrong; no file has changed.</exception>
    /// <exception cref="Etcd.Foundation.CorruptException">A file is damaged; none has changed.</exception>
    public bool Run()
    {
        databases.Read(folders.Database).Dispose(); // Says if it is missing, or the member runs.
        if (!WriteAheadLog.Exists(files, folders.Wal))
            throw new OfflineException($"{folders.Wal} holds no write-ahead log", "give the same --wal-dir as the member has, or none");
        var member = StoppedMember.Read(files, folders, keys);
        string database = member.FindDatabase(files, folders);
        bool isDatabaseEncrypted = DatabaseDecryption.Check(databases, database, database, keys);
        bool isLogEncrypted = WalReader.Segments(files, folders.Wal).Any(path => WalReader.ReadKeyHeader(files, path) is not null);
        if (!isDatabaseEncrypted && !isLogEncrypted && !EncryptedSnapshots().Any())
            return false;

        if (database != folders.Database)
        {
            files.Rename(database, folders.Database);
            files.SyncDirectory(folders.Snap);
        }
        if (isDatabaseEncrypted)
            DatabaseDecryption.Run(files, folders.Database, keys, log);
        using BoltDatabase locked = databases.Read(folders.Database); // Keeps a server out.
        if (member.Snapshot is { } snapshot)
            _snapshots.Save(snapshot);
        if (isLogEncrypted)
            PlainLog.Replace(files, folders.Wal, member.Start, keys);
        foreach (string path in EncryptedSnapshots().ToList())
            files.DeleteFile(path);
        files.SyncDirectory(folders.Snap);
        return true;
    }

    /// <summary>Once the newest is plain, no start needs these.</summary>
    private IEnumerable<string> EncryptedSnapshots() => files.List(folders.Snap).Select(name => Path.Combine(folders.Snap, name))
        .Where(path => path.EndsWith(".snap", StringComparison.Ordinal)
            ? SnapshotDirectory.ReadKeyHeader(files, path) is not null
            : path.EndsWith(".snap.db", StringComparison.Ordinal) && DatabasePeek.ReadKeyHeader(files, path) is not null);
}
