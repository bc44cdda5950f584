using Etcd.Foundation.Files;

namespace Etcd.Restoring.Offline.Recover;

/// <summary>A disk that rejects every change. Readers that are shared with the server would set damaged files aside.</summary>
public sealed class ReadOnlyFiles(IFileSystem files) : IFileSystem
{
    public IFile OpenFile(string path, FileOpenMode mode, UnixFileMode permissions = FilePermissions.Private) =>
        mode == FileOpenMode.Read ? files.OpenFile(path, mode, permissions) : throw Rejected(path);

    public bool FileExists(string path) => files.FileExists(path);

    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    public IReadOnlyList<string> List(string directory) => files.List(directory);

    public void CreateDirectory(string path, UnixFileMode permissions = FilePermissions.PrivateDirectory) => throw Rejected(path);

    public void DeleteFile(string path) => throw Rejected(path);

    public void DeleteDirectory(string path) => throw Rejected(path);

    public void Rename(string from, string to) => throw Rejected(from);

    public void SyncDirectory(string path) => throw Rejected(path);

    private static IOException Rejected(string path) => new($"{path} is only being read");
}
