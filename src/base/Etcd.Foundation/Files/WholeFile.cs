namespace Etcd.Foundation.Files;

/// <summary>Reads and replaces the small files in which a program keeps its own state.</summary>
public static class WholeFile
{
    /// <param name="mostBytes">What follows them is not read.</param>
    public static byte[] Read(IFileSystem files, string path, int mostBytes)
    {
        using IFile file = files.OpenFile(path, FileOpenMode.Read);
        byte[] bytes = new byte[Math.Min(file.Length, mostBytes)];
        return bytes[..file.Read(0, bytes)];
    }

    /// <summary>Writes a draft, syncs it and renames it, so a crash leaves the old content or the new. The caller syncs the directory.
    /// </summary>
    /// <param name="draftSuffix">Makes the draft's name. One that a crash has left is overwritten.</param>
    public static void Replace(IFileSystem files, string path, ReadOnlySpan<byte> content, string draftSuffix = ".tmp")
    {
        using (IFile file = files.OpenFile(path + draftSuffix, FileOpenMode.Truncate))
        {
            file.Write(0, content);
            file.Sync();
        }
        files.Rename(path + draftSuffix, path);
    }
}
