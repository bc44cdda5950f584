using Etcd.Foundation.Files;

namespace Etcd.Server.Boot;

/// <summary>What a failed sync of the last run has left only in the kernel's cache (<see cref="IFile.DropCache"/>).</summary>
/// <remarks>A supervisor restarts the member without a reboot. If it appended to such records, the next power cut would leave a hole in the
/// log before acknowledged writes.</remarks>
internal static class UnwrittenPages
{
    /// <summary>Two meta pages of the largest size. They are written only after the other pages of their commit are synced.</summary>
    private const int MetaBytes = 2 * 64 * 1024;

    /// <summary>Called before a start reads the log or the database.</summary>
    public static void Drop(IFileSystem files, MemberOptions options)
    {
        Drop(files, options.DatabasePath, MetaBytes);
        IReadOnlyList<string> names = files.DirectoryExists(options.LogDirectory) ? files.List(options.LogDirectory) : [];
        if (names.LastOrDefault(static name => Path.GetExtension(name) == ".wal") is { } newest)
            Drop(files, Path.Combine(options.LogDirectory, newest), long.MaxValue);
    }

    private static void Drop(IFileSystem files, string path, long maxBytes)
    {
        if (!files.FileExists(path))
            return;
        using IFile file = files.OpenFile(path, FileOpenMode.Read);
        file.DropCache(0, Math.Min(file.Length, maxBytes));
    }
}
