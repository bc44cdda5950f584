using Etcd.Foundation.Files;

namespace Etcd.Foundation.Platform;

/// <summary>Finds the process that keeps a file locked, without touching the lock.</summary>
/// <remarks>It asks each process's descriptors. The kernel's list in /proc/locks skips lines while other locks come and go.</remarks>
internal static class LockHolder
{
    /// <returns>Null if nobody holds the lock, or the system does not show who does: a process of another user or container.</returns>
    public static int? Find(string path)
    {
        if (FileStatus.IdentityOf(path) is not { } file)
            return null;
        string name = Path.GetFileName(RealFileSystem.Instance.ResolvePath(path));
        return RunningProcess.List().FirstOrDefault(process => process.HasLocked(name, file))?.Id;
    }
}
