using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Restoring.Offline;
using Etcd.Store.Backend;

namespace Etcdutl.Decrypt;

internal static class DatabaseDecryption
{
    /// <summary>Decrypts every record and writes nothing.</summary>
    /// <param name="name">For messages.</param>
    /// <returns>False if the file is plain.</returns>
    public static bool Check(OfflineDatabase databases, string path, string name, Keyring keys)
    {
        using BoltDatabase database = databases.Read(path);
        using BoltReadTransaction transaction = database.BeginRead();
        DatabaseFormat format = DatabaseFormat.Read(transaction, keys, name);
        if (format.Key is not null)
            BackendHash.Compute(transaction, format);
        return format.Key is not null;
    }

    /// <summary>The plain copy replaces the file when it is complete and durable.</summary>
    public static void Run(IFileSystem files, string path, Keyring keys, Logger log)
    {
        MemberChecksums.Verify(files, path);
        using BatchingBackend backend = BatchingBackend.Open(files, path, new BackendOptions { Keys = keys }, TimeProvider.System);
        PackedCopy.WarnIfShortOfRoom(files, path, backend.LiveBytes, "make room for a second database", log);
        FileCleaning.Decrypt(backend);
    }
}
