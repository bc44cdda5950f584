using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;

namespace Etcd.Archive.Stores.Folders;

/// <summary>What an operator is told when the archive's folder fails.</summary>
/// <remarks>The texts name the archive and not the object, so a failure that lasts has one message.</remarks>
internal static class FolderErrors
{
    private const int ReadOnlyFileSystem = 30; // EROFS

    public static ArchiveException Explain(string root, FileAccess access, Exception error)
    {
        string user = FileStatus.CurrentUser, sudo = PosixShell.Sudo;
        if (IsHiddenBySystemd(root))
        {
            return Unavailable(
                $"the archive's folder {root} is missing, or hidden by the sandbox of the service",
                $"create it, then: {sudo}/usr/lib/etcd/check-data --fix "
                    + $"&& {sudo}{SystemdService.Reload} && {sudo}{SystemdService.Command("restart")}",
                error);
        }
        // A folder behind one that may not be entered looks missing.
        AccessProblem? closed = AccessProblem.FindForReading(root);
        if (closed is not null && closed.Path != root)
        {
            return Unavailable(
                $"cannot reach the archive {root}: {closed.Reason}", ShellLine.Of($"{sudo:ready}chmod o+x {closed.Path:path}"), error);
        }
        if (File.Exists(root))
            return Unavailable($"the archive {root} is a file", "give the URL of a folder", error);
        if (!Directory.Exists(root))
        {
            const string Check = "check the path and that its volume is mounted";
            string fix = $"{Check}; for a new archive: {sudo}" + ShellLine.Of($"install -d -m 700 -o {user} {root:path}");
            return new(ArchiveError.Unavailable, $"the archive's folder {root} does not exist", fix, error) { FixForReader = Check };
        }
        if (DiskErrors.IsNoSpace(error))
            return Unavailable($"the disk of the archive {root} is full", MakeRoom(root), error);
        if (error.HResult == ReadOnlyFileSystem)
        {
            return Unavailable(
                $"the archive {root} is on a file system that is read-only",
                Deployment.Current.Render(MachineAction.MountForWriting, ShellLine.Of($"{root}")).Text, error);
        }
        if (error is not UnauthorizedAccessException)
            return Unavailable(
                $"the archive {root} fails: {error.Message}", ShellLine.Of($"check its volume: findmnt --target {root}"), error);
        // Only the archive's own names: the folder may hold other things.
        string names = ShellLine.Of($"-path {root + "/timeline-*"} -o -path {$"{root}/{ArchiveFolder.Incoming}*"}");
        if (SharedGroup.Of(root) is not null && AccessProblem.Find(root) is null)
        {
            return Unavailable(
                $"user {user} may use the folder {root}, but not what another user has written there",
                ShellLine.Of($"{sudo:ready}find {root:path} \\( {names:ready} \\) "
                    + $"-exec chgrp --reference={root} {{}} + -exec chmod g+rwX {{}} +"), error);
        }
        // A number that is etcd's on another machine may be any user's here. Taking the folder would lock that machine's member out.
        string? owner = FileStatus.Read(root)?.Owner;
        string ifShared = owner == "root" || owner == user ? ""
            : " # if a member of another machine has that user id, give the folder a common group and mode 2770 instead";
        if (access == FileAccess.Read && owner != user)
            return Unavailable($"user {user} may not read the archive {root}", $"run this as {owner}{ifShared}", error);
        return Unavailable(
            $"user {user} may not {(access == FileAccess.Read ? "read all of" : "write to")} the archive {root}",
            AccessProblem.Find(root) is not null
                ? ShellLine.Of($"{sudo:ready}chown {user} {root:path} && {sudo:ready}chmod u+rwx {root:path}{ifShared:ready}")
                : ShellLine.Of($"{sudo:ready}find {root:path} \\( {names:ready} \\) -exec chown {user} {{}} + -exec chmod u+rwX {{}} +"),
            error);
    }

    public static ArchiveException BelowReserve(string root, long reserve) => Unavailable(
        $"the disk of the archive {root} is full: its last {reserve >> 20} MiB are left to other files, such as a member's",
        MakeRoom(root));

    public static ArchiveException TimedOut(string root, TimeSpan limit) => Unavailable(
        $"the archive {root} did not respond within {GoDuration.Format(limit)}",
        "check its disk, or the server of its mount: findmnt --types nfs,nfs4,cifs");

    /// <summary>By <c>ProtectHome</c> and <c>PrivateTmp</c> in packaging/etcd.service.</summary>
    private static bool IsHiddenBySystemd(string root) =>
        Environment.GetEnvironmentVariable("STATE_DIRECTORY") == "/var/lib/etcd" && !Directory.Exists(root)
        && root.Split('/') is [_, "home" or "root" or "tmp", ..] or [_, "var", "tmp", ..];

    private static string MakeRoom(string root) => ShellLine.Of($"free or add space (df -h {root:path}), or lower --archive-retention");

    private static ArchiveException Unavailable(string message, string fix, Exception? cause = null) =>
        new(ArchiveError.Unavailable, message, fix, cause);
}
