using System.Runtime.Versioning;
using Etcd.Foundation.Files;

namespace Etcd.Foundation.Platform;

/// <summary>The group of an archive's folder and its rights, which new files and folders get too. The members' user may have another id
/// on each machine, and NFS goes by the id.</summary>
public sealed class SharedGroup(uint id, int rights)
{
    private const int Read = 4, Search = 1, SetGroupId = 0x400;

    /// <returns>Null unless the group may do more than everybody: a folder of mode 755 was not meant to share the backups.</returns>
    public static SharedGroup? Of(string root)
    {
        if (FileStatus.Read(root) is not { Mode: var mode } status)
            return null;
        int ofGroup = (mode >> 3) & 7;
        return (ofGroup & ~mode & 7) != 0 && (ofGroup & (Read | Search)) == (Read | Search) ? new(status.GroupId, ofGroup) : null;
    }

    /// <summary>Objects never change, so the group only reads them.</summary>
    public void ShareFile(string path)
    {
        if (Os.IsUnix && Join(path))
            _ = Libc.chmod(path, (int)FilePermissions.Private | (Read << 3));
    }

    public void ShareFolder(string path)
    {
        int mode = (int)FilePermissions.PrivateDirectory | (rights << 3);
        // The unit's RestrictSUIDSGID rejects the first.
        if (Os.IsUnix && Join(path) && Libc.chmod(path, mode | SetGroupId) != 0)
            _ = Libc.chmod(path, mode);
    }

    /// <returns>False if this user is not in the group. The rights would then go to another one, so the file stays private.</returns>
    [UnsupportedOSPlatform("windows")]
    private bool Join(string path) =>
        FileOwner.Of(path)?.GroupId == id || (FileOwner.CanSetGroup(id) && Libc.lchown(path, uint.MaxValue, id) == 0);
}
