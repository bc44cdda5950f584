using System.IO.Enumeration;
using Etcd.Foundation.Files;

namespace Etcd.Certificates.Files;

/// <summary>Replaces a file whole or not at all: a draft is written beside it, synced, and renamed over it.</summary>
public static class FileReplacement
{
    // After a random name of eight and three letters.
    private const string DraftSuffix = ".tmp";

    /// <param name="mode">Before the umask.</param>
    /// <param name="keepsRights">A file that exists keeps its owner and mode instead, as far as this user may give them.</param>
    /// <exception cref="IOException">Or <see cref="UnauthorizedAccessException"/>; nothing has changed.</exception>
    public static void Replace(IFileSystem disk, string path, ReadOnlySpan<byte> contents, UnixFileMode mode, bool keepsRights)
    {
        string draft = $"{path}.{Path.GetRandomFileName()}{DraftSuffix}";
        bool copiesRights = keepsRights && disk.FileExists(path);
        try
        {
            using (IFile file = disk.OpenFile(draft, FileOpenMode.CreateNew, copiesRights ? FilePermissions.Private : mode))
            {
                if (copiesRights)
                    Attempt(() => CopyRights(disk, path, file));
                file.Write(0, contents);
                file.Sync();
            }
            disk.Rename(draft, path);
        }
        catch
        {
            Attempt(() => disk.DeleteFile(draft));
            throw;
        }
        SyncFolderOf(disk, path);
    }

    /// <summary>A write that is killed leaves its draft, which may hold half a key.</summary>
    public static bool IsDraft(string path) => FileSystemName.MatchesSimpleExpression($"*.????????.???{DraftSuffix}", path);

    /// <summary>Without it a power cut could undo a rename and keep a later one: a certificate without its key.</summary>
    /// <remarks>Some network file systems cannot sync a folder, so a failure is ignored.</remarks>
    public static void SyncFolderOf(IFileSystem disk, string path) => Attempt(() => disk.SyncDirectory(FolderOf(path)));

    public static string FolderOf(string path) => Path.GetDirectoryName(Path.GetFullPath(path))!;

    public static bool IsOfDisk(Exception error) => error is IOException or UnauthorizedAccessException or NotSupportedException;

    /// <summary>Without the path: that of a draft would make every attempt look like a new failure.</summary>
    public static string ReasonOf(Exception error) => InputFile.Reason(error).Split(" : '")[0].Split(": ")[^1];

    private static void CopyRights(IFileSystem disk, string path, IFile successor)
    {
        using IFile old = disk.OpenFile(path, FileOpenMode.Read);
        successor.CopyRightsOf(old);
    }

    private static void Attempt(Action optional)
    {
        try
        {
            optional();
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            // The caller can do without it.
        }
    }
}
