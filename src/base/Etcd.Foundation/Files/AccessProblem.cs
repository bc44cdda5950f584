using Etcd.Foundation.Platform;

namespace Etcd.Foundation.Files;

/// <summary>Why this process may not use a file or folder that is there.</summary>
/// <param name="Path">The file or folder.</param>
/// <param name="Reason">Who owns it, what its permissions are, and who asks.</param>
/// <param name="Owner">User name, or number; empty if the owner is not the reason.</param>
/// <param name="User">Who this process runs as.</param>
public sealed record AccessProblem(string Path, string Reason, string Owner, string User)
{
    private const int MayExecute = 1, MayWrite = 2, MayRead = 4; // X_OK, W_OK, R_OK

    /// <summary>A folder that this process may not enter: whether anything in it exists is unknown.</summary>
    public bool IsClosedFolder { get; init; }

    /// <summary>The command that solves a problem of <see cref="FindForReading"/>.</summary>
    public string ReadingFix => IsClosedFolder ? ShellLine.Of($"chmod o+x {Path:path}") : ShellLine.Of($"chown {User} {Path:path}");

    /// <summary>Asks the system whether this process may read and write a file, or read, write and enter a folder.</summary>
    /// <returns>Null if it may, or if nothing has this name.</returns>
    public static AccessProblem? Find(string path) => Find(path, Directory.Exists(path) ? MayRead | MayWrite | MayExecute : MayRead | MayWrite);

    /// <summary>Why this process cannot read a file that is there: the file's permissions, or those of a folder on the way to it.</summary>
    public static AccessProblem? FindForReading(string path)
    {
        string full = System.IO.Path.GetFullPath(path);
        var folders = new Stack<string>();
        for (string? folder = System.IO.Path.GetDirectoryName(full); folder is not null; folder = System.IO.Path.GetDirectoryName(folder))
            folders.Push(folder);
        return folders.Select(static folder => Find(folder, MayExecute)).FirstOrDefault(static problem => problem is not null) ?? Find(full, MayRead);
    }

    private static AccessProblem? Find(string path, int mode)
    {
        if (FileStatus.Read(path) is not { } status)
            return null;
        int error = FileStatus.CheckAccess(path, mode);
        if (error is 0 or Errno.NotFound)
            return null; // A running member renames and deletes its files.
        string user = FileStatus.CurrentUser;
        if (error == Errno.ReadOnlyFileSystem)
            return new AccessProblem(path, $"{path} is on a file system that is mounted read-only", "", user);
        bool isFolder = Directory.Exists(path);
        return new AccessProblem(path, $"{path} belongs to user {status.Owner} (mode {Print(status.Permissions, isFolder)}), and the server runs as user {user}", status.Owner, user)
        {
            IsClosedFolder = isFolder && FileStatus.CheckAccess(path, MayExecute) != 0,
        };
    }

    /// <summary>As <c>ls -l</c> prints it.</summary>
    public static string Print(UnixFileMode permissions, bool isFolder)
    {
        const string Letters = "rwxrwxrwx";
        return (isFolder ? "d" : "-") + string.Concat(Letters.Select((letter, i) => ((int)permissions >> (Letters.Length - 1 - i) & 1) == 1 ? letter : '-'));
    }
}
