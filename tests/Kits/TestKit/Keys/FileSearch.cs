using Etcd.Foundation.Files;

namespace Etcd.TestKit.Keys;

/// <summary>What <c>grep -r</c> would find on a disk.</summary>
public static class FileSearch
{
    public static IEnumerable<(string Path, byte[] Content)> ReadAll(IFileSystem files, string folder) => files.List(folder)
        .Select(name => Path.Combine(folder, name))
        .SelectMany(path => files.DirectoryExists(path) ? ReadAll(files, path) : [(path, Read(files, path))]);

    /// <returns>The files that hold the bytes.</returns>
    public static string[] Find(IFileSystem files, string folder, byte[] bytes) =>
        [.. ReadAll(files, folder).Where(file => file.Content.AsSpan().IndexOf(bytes) >= 0).Select(static file => file.Path)];

    public static byte[] Read(IFileSystem files, string path)
    {
        using IFile file = files.OpenFile(path, FileOpenMode.Read);
        byte[] content = new byte[file.Length];
        file.Read(0, content);
        return content;
    }
}
