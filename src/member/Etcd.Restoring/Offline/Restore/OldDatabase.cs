using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>The database that a restore replaces. Lost or damaged data is why people restore, so each method returns null for it.</summary>
public static class OldDatabase
{
    public static long? ReadRevision(IFileSystem files, string path) =>
        Read<long?>(files, path, static transaction => StoredContent.ReadRevision(transaction));

    public static StoredContent? ReadContent(IFileSystem files, string path, Keyring keys) =>
        Read(files, path, transaction => StoredContent.Read(transaction, DatabaseFormat.Read(transaction, keys, path)));

    private static T? Read<T>(IFileSystem files, string path, Func<BoltReadTransaction, T> read)
    {
        try
        {
            var options = new BoltOptions { ReadOnly = true, LockTimeout = TimeSpan.FromTicks(1), InitialMapBytes = 0 };
            using BoltDatabase database = BoltDatabase.Open(files, path, options);
            using BoltReadTransaction transaction = database.BeginRead();
            return read(transaction);
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException or BoltException or CorruptException or KeyException)
        {
            return default;
        }
    }
}
