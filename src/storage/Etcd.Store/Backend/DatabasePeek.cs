using System.Buffers.Binary;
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
            if (IsNew(file))
                return default;
        }
        try
        {
            var options = new BoltOptions { ReadOnly = true, LockTimeout = DatabaseSchema.LockPatience, InitialMapBytes = 0 };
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

    /// <summary>A new file has four pages, which may be half written if the first start was cut off. A small database that has shrunk has
    /// four too, and a later transaction.</summary>
    private static bool IsNew(IFile file)
    {
        const int MagicOffset = 16, SizeOffset = 24, TransactionOffset = 64, NewPages = 4;
        const uint Magic = 0xED0CDAED;
        Span<byte> meta = stackalloc byte[TransactionOffset + sizeof(ulong)];
        bool hasMeta = file.Read(0, meta) == meta.Length && BinaryPrimitives.ReadUInt32LittleEndian(meta[MagicOffset..]) == Magic;
        // A file keeps the page size of the machine that made it: 4 KiB on x64, up to 64 KiB on arm64.
        int pageBytes = BinaryPrimitives.ReadInt32LittleEndian(meta[SizeOffset..]);
        if (!hasMeta || pageBytes is not (1024 or 2048 or 4096 or 8192 or 16384 or 32768 or 65536))
            return file.Length <= NewPages * Environment.SystemPageSize;
        return file.Length <= NewPages * pageBytes && BinaryPrimitives.ReadUInt64LittleEndian(meta[TransactionOffset..]) == 0;
    }
}
