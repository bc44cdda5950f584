using Etcd.Foundation.Files;

namespace Etcd.Offline.Restore;

/// <summary>A member's database file that is restored as if it were a snapshot.</summary>
public static class BareDatabase
{
    /// <summary>Describes what the restore may lose, because a quiet member commits its database only every few seconds.</summary>
    /// <returns>Null unless the file is in a data directory that also has the log.</returns>
    public static string? FindWarning(IFileSystem files, string path)
    {
        string file = Path.GetFullPath(path), data = Path.GetFullPath(Path.Combine(file, "..", "..", ".."));
        MemberFolders folders = MemberFolders.Of(data);
        return folders.Database == file && files.DirectoryExists(folders.Wal)
            ? "if the member was killed or is running, its database lacks up to 5 s of writes that are only in its log. "
                + $"To keep them, stop the member and run `etcdutl recover` on {data}"
            : null;
    }
}
