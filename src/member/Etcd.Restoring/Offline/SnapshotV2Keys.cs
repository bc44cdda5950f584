using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.V2;

namespace Etcd.Restoring.Offline;

/// <summary>Finds the <see cref="V2Appendix"/> of a snapshot file.</summary>
public static class SnapshotV2Keys
{
    /// <summary>Reads the v2 keys of an unpacked snapshot, and cuts them off, so that the file is only a database.</summary>
    /// <param name="name">For messages.</param>
    /// <returns>Null if it has none.</returns>
    public static V2Store? Take(IFileSystem files, string path, Keyring keys, string name)
    {
        long bytes;
        bool isEncrypted;
        using (BoltDatabase database = new OfflineDatabase(files, OfflineDatabase.DefaultLockTimeout, CancellationToken.None).Read(path))
        using (BoltReadTransaction transaction = database.BeginRead())
            (bytes, isEncrypted) = (transaction.SizeBytes, DatabaseFormat.ReadHeader(transaction) is not null);
        ulong index = StoredPosition.Read(files, path).Index;
        using IFile file = files.OpenFile(path, FileOpenMode.ReadWrite);
        V2Store? store = V2Appendix.Read(file, bytes, index, isEncrypted, keys, name);
        if (store is not null)
            file.SetLength(bytes);
        return store;
    }
}
