using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Store.AtRest;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Boot;

/// <summary>Checks and creates the folders of a member (docs/reference/data-directory.md). Checking writes nothing: a start that fails
/// leaves no trace that the next one would take for a member.</summary>
internal static class DataDirectory
{
    /// <summary>What a new member writes besides its first log segment.</summary>
    private const long FirstDatabaseBytes = 1024 * 1024;

    /// <summary>Names that a new file system has, and that are nobody's data.</summary>
    private const string RecoveryFolder = "lost+found";

    /// <exception cref="BootException">This user may not use the folders or a file in them, or they hold something else.</exception>
    public static void Check(IFileSystem files, MemberOptions options, Logger log)
    {
        CheckAccess(files, options);
        if (!files.DirectoryExists(options.DataDirectory))
            return;
        CheckLayout(files, options, log);
        foreach (string folder in new[] { options.DataDirectory, options.MemberDirectory, options.SnapDirectory }.Where(files.DirectoryExists))
            WarnIfOpen(files, folder, log);
    }

    private static void CheckAccess(IFileSystem files, MemberOptions options)
    {
        string[] folders = [options.DataDirectory, options.MemberDirectory, options.SnapDirectory, options.LogDirectory];
        foreach (string folder in folders.Distinct(StringComparer.Ordinal))
            CheckFolder(files, folder, options);
    }

    /// <summary>For a member that is about to begin its life.</summary>
    /// <exception cref="BootException">The disk is too full.</exception>
    public static void CheckForNewMember(IFileSystem files, MemberOptions options)
    {
        string folder = NearestExisting(files, options.LogDirectory);
        long needed = options.WalSegmentBytes + FirstDatabaseBytes;
        if (files.FreeBytes(folder) is { } free && free < needed)
        {
            throw new BootException(
                $"no space left on device: {folder} has room for {free / 1_000_000} MB, and a new member needs {needed / 1_000_000 + 1} MB",
                $"free some space there, or choose another disk with {FolderFlag(options.LogDirectory, options)}");
        }
    }

    /// <summary>Also syncs the folders that exist, because a killed process may have left a new or renamed file unsynced.</summary>
    /// <exception cref="BootException">The disk refused.</exception>
    public static void Create(IFileSystem files, MemberOptions options)
    {
        foreach (string folder in new[] { options.DataDirectory, options.MemberDirectory, options.SnapDirectory })
        {
            try
            {
                Create(files, folder);
                files.SyncDirectory(folder);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                throw CannotAccess(folder, exception.Message, options, exception);
            }
        }
    }

    /// <summary>Names the file that the disk refused, and what to do.</summary>
    public static BootException Refused(IFileSystem files, MemberOptions options, Exception problem)
    {
        if (DiskErrors.IsNoSpace(problem))
            return new BootException($"no space left on device: {problem.Message}", $"free some space where {options.DataDirectory} is, then start again; nothing is lost", cause: problem);
        if (DiskErrors.SimpleFixFor(problem) is { } fix)
            return new BootException(problem.Message, $"{fix}, and start again; nothing is lost", cause: problem);
        string[] own = [options.DataDirectory, options.MemberDirectory, options.SnapDirectory, options.LogDirectory];
        AccessProblem? access = FindAccessProblem(files, own.Where(files.DirectoryExists).SelectMany(folder => FilesOf(files, folder)));
        string folders = options.WalDirectory.Length > 0 ? $"{options.DataDirectory} and {options.WalDirectory}" : options.DataDirectory;
        return access is not null
            ? MayNotUse(access, options)
            : new BootException($"the disk refused: {problem.Message}", DiskErrors.FixFor(folders), cause: problem);
    }

    private static void CheckFolder(IFileSystem files, string folder, MemberOptions options)
    {
        if (files.DirectoryExists(folder))
        {
            if (FindAccessProblem(files, FilesOf(files, folder).Where(path => path == folder || IsOurs(path))) is { } problem)
                throw MayNotUse(problem, options);
            return;
        }
        if (files.FileExists(folder))
            throw CannotAccess(folder, $"{folder} is a file", options);
        string parent = NearestExisting(files, folder);
        if (files.FileExists(parent))
            throw CannotAccess(folder, $"{parent} is a file", options);
        if (files.FindAccessProblem(parent) is { } refused)
        {
            if (refused.IsClosedFolder)
                throw new BootException(
                    $"cannot access data directory: {folder} cannot be reached: {refused.Reason}",
                    ShellLine.Of($"let the server's user enter that folder: chmod o+x {refused.Path:path}"));
            throw new BootException(
                $"cannot access data directory: {folder} does not exist and cannot be created: {refused.Reason}",
                refused.Owner.Length > 0
                    ? ShellLine.Of($"create it for the server's user: install -d -m 700 -o {refused.User} {folder:path}")
                    : $"choose another with {FolderFlag(folder, options)}");
        }
    }

    /// <summary>A .snap file is never changed, and the rights of its folder decide whether it can be deleted.</summary>
    private static AccessProblem? FindAccessProblem(IFileSystem files, IEnumerable<string> paths) => paths
        .Select(path => SnapshotDirectory.IndexOf(path) is null ? files.FindAccessProblem(path) : files.FindReadingProblem(path))
        .FirstOrDefault(static found => found is not null);

    /// <summary>Other people's files in the folder are their own affair.</summary>
    private static bool IsOurs(string path)
    {
        string name = Path.GetFileName(path);
        return name is MemberLayout.Member or MemberLayout.Snap or MemberLayout.Wal or MemberLayout.Database or MemberLayout.Checksums
            || Path.GetExtension(name) is ".wal" or ".snap" or ".db" or ".tmp";
    }

    /// <summary>A folder, and what is directly in it. The folder comes first: whoever may not use it cannot list it either.</summary>
    private static IEnumerable<string> FilesOf(IFileSystem files, string folder)
    {
        yield return folder;
        foreach (string name in files.List(folder))
            yield return Path.Combine(folder, name);
    }

    private static string NearestExisting(IFileSystem files, string folder)
    {
        string path = Path.GetFullPath(folder);
        while (!files.DirectoryExists(path) && !files.FileExists(path) && Path.GetDirectoryName(path) is { } parent)
            path = parent;
        return path;
    }

    private static void WarnIfOpen(IFileSystem files, string path, Logger log)
    {
        // Kubernetes sets that bit on a volume, and its folders inherit it.
        if ((files.PermissionsOf(path) & ~UnixFileMode.SetGroup) is { } permissions && permissions != FilePermissions.PrivateDirectory)
            log.Warn("check file permission", ("error", TooOpen(path, permissions)));
    }

    private static string TooOpen(string path, UnixFileMode permissions) =>
        $"directory \"{path}\" exist, but the permission is \"{AccessProblem.Print(permissions, isFolder: true)}\". The recommended permission is \"{AccessProblem.Print(FilePermissions.PrivateDirectory, isFolder: false)}\" to prevent possible unprivileged access to the data";

    private static void Create(IFileSystem files, string path)
    {
        if (files.DirectoryExists(path))
            return;
        string? parent = Path.GetDirectoryName(Path.GetFullPath(path));
        if (parent is not null)
            Create(files, parent);
        files.CreateDirectory(path);
        if (parent is not null && files.FindAccessProblem(parent) is null)
            files.SyncDirectory(parent);
    }

    private static void CheckLayout(IFileSystem files, MemberOptions options, Logger log)
    {
        string dataDirectory = options.DataDirectory;
        IReadOnlyList<string> names = files.List(dataDirectory);
        foreach (string name in names.Where(IsUnexpected))
            log.Warn("found invalid file under data directory", ("filename", name), ("data-dir", dataDirectory));
        // Without its folder the member would begin again, empty.
        if (names.Contains(MemberLayout.RestoreDraft) && !names.Contains(MemberLayout.Member))
        {
            string interrupted = $"a restore into {dataDirectory} was interrupted";
            if (names.Any(static name => name.StartsWith(MemberLayout.MemberBeforeRestorePrefix, StringComparison.Ordinal)))
                throw new BootException(interrupted, "run the same `etcdutl restore` again");
            string draft = Path.Combine(dataDirectory, MemberLayout.RestoreDraft);
            if (!options.JoinExisting)
                throw new BootException(interrupted, $"repeat the restore; or, to begin an empty cluster, delete {draft} or its volume");
        }
        if (names.Contains(MemberLayout.Member) && names.Contains(MemberLayout.Proxy))
        {
            throw new BootException(
                "invalid datadir; both member and proxy directories exist",
                $"{dataDirectory} was used by a member and by a v2 proxy; move one of {dataDirectory}/member and {dataDirectory}/proxy away");
        }
    }

    private static bool IsUnexpected(string name) =>
        name == MemberLayout.RestoreDraft || (name != RecoveryFolder && MemberLayout.Find(Place.Data, name) is null);

    private static BootException MayNotUse(AccessProblem problem, MemberOptions options)
    {
        string root = problem.Path.StartsWith(options.DataDirectory, StringComparison.Ordinal) ? options.DataDirectory : options.LogDirectory;
        string fix = problem.Owner.Length == 0 ? "mount it for writing, or restore the data to another disk"
            : problem.Owner == problem.User ? ShellLine.Of($"chmod -R u+rwX {root:path}")
            : ShellLine.Of($"chown -R {problem.User} {root:path}");
        return new BootException($"cannot access data directory: {problem.Reason}", fix);
    }

    private static BootException CannotAccess(string path, string reason, MemberOptions options, Exception? cause = null) => new(
        $"cannot access data directory: {reason}",
        $"make {path} a directory that this user may write to, or choose another with {FolderFlag(path, options)}",
        cause: cause);

    private static string FolderFlag(string folder, MemberOptions options) => folder == options.WalDirectory ? "--wal-dir" : "--data-dir";
}
