using Etcd.Bolt;
using Etcd.Foundation.Files;

namespace Etcd.Store.Backend;

/// <summary>Looks into a database file that nobody has open, without changing it.</summary>
public static class DatabasePeek
{
    /// <returns>The default if there is no file, or it has no commit yet.</returns>
    /// <exception cref="Foundation.CorruptException">The file is damaged.</exception>
    /// <exception cref="BackendLockedException">A running server has it.</exception>
    public static T? Read<T>(IFileSystem files, string path, Func<BoltReadTransaction, T> read)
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
            var options = new BoltOptions { ReadOnly = true, LockTimeout = DatabaseSchema.LockPatience };
            using BoltDatabase database = BoltDatabase.Open(files, path, options);
            using BoltReadTransaction reading = database.BeginRead();
            return read(reading);
        }
        catch (BoltException exception) when (exception.Error == BoltError.LockTimeout)
        {
            throw new BackendLockedException(path, exception);
        }
    }

    /// <inheritdoc cref="DatabaseFormat.ReadHeader"/>
    public static byte[]? ReadKeyHeader(IFileSystem files, string path) => Read(files, path, DatabaseFormat.ReadHeader);
}
