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
            // The first commit makes it longer than these pages; they may be half written if the first start was cut off.
            if (file.Length <= 4L * PageBytesOf(file))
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

    /// <summary>A file keeps the page size of the machine that made it: 4 KiB on x64, up to 64 KiB on arm64.</summary>
    private static int PageBytesOf(IFile file)
    {
        const int MagicOffset = 16, SizeOffset = 24;
        const uint Magic = 0xED0CDAED;
        Span<byte> meta = stackalloc byte[SizeOffset + sizeof(int)];
        return file.Read(0, meta) == meta.Length && BinaryPrimitives.ReadUInt32LittleEndian(meta[MagicOffset..]) == Magic
            && BinaryPrimitives.ReadInt32LittleEndian(meta[SizeOffset..]) is 1024 or 2048 or 4096 or 8192 or 16384 or 32768 or 65536
            ? BinaryPrimitives.ReadInt32LittleEndian(meta[SizeOffset..])
            : Environment.SystemPageSize;
    }
}
