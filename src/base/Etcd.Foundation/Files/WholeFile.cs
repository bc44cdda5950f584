namespace Etcd.Foundation.Files;

/// <summary>Writes a small file so that a crash leaves either its old content or its new one.</summary>
public static class WholeFile
{
    /// <summary>Writes a draft, syncs it and renames it. The caller syncs the directory.</summary>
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
