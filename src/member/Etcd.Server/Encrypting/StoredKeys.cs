using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Store.Backend;
using Etcd.Wal;

namespace Etcd.Server.Encrypting;

/// <summary>Opens the data keys in a member's files, and changes nothing.</summary>
public static class StoredKeys
{
    /// <param name="readsDatabase">False beside a running member, which has locked it.</param>
    /// <returns>The key that the member wrote with: that of the last segment, or in a restored directory that of the database.</returns>
    /// <exception cref="KeyException">The files are encrypted, and the member's keys do not open them.</exception>
    public static DataKey? Open(IFileSystem files, MemberOptions options, bool readsDatabase, CancellationToken cancellationToken)
    {
        DataKey? ofDatabase = null;
        try
        {
            if (readsDatabase)
                ofDatabase = Unwrap(DatabasePeek.ReadKeyHeader(files, options.DatabasePath), options.DatabasePath);
        }
        catch (CorruptException)
        {
            // It shows again when the database is opened, and the repair needs the key of the log.
        }
        string? tail = WriteAheadLog.Exists(files, options.LogDirectory) ? WalReader.Segments(files, options.LogDirectory)[^1] : null;
        return (tail is null ? null : Unwrap(WalReader.ReadKeyHeader(files, tail), tail)) ?? ofDatabase;

        DataKey? Unwrap(byte[]? header, string path) => header is null ? null : options.Keys.Open(header, path, cancellationToken);
    }
}
