using System.Runtime.InteropServices;
using Etcd.Foundation.Files;

namespace Etcd.Archive.Stores.Folders;

/// <summary>The group of an archive's folder and its rights, which new files and folders get too. The members' user may have another id
/// on each machine, and NFS goes by the id.</summary>
internal sealed partial class SharedGroup(uint id, int rights)
{
    private const int Read = 4, Search = 1, SetGroupId = 0x400;

    /// <returns>Null unless the group may do more than everybody: a folder of mode 755 was not meant to share the backups.</returns>
    public static SharedGroup? Of(string root)
    {
        const int CurrentDirectory = -100, ModeAndGroup = 0x12, StatusBytes = 256, GroupOffset = 24, ModeOffset = 28; // STATX_MODE, _GID
        Span<byte> status = stackalloc byte[StatusBytes];
        if (!OperatingSystem.IsLinux() || Names.statx(CurrentDirectory, root, 0, ModeAndGroup, status) != 0)
            return null;
        int mode = MemoryMarshal.Read<ushort>(status[ModeOffset..]), ofGroup = (mode >> 3) & 7;
        return (ofGroup & ~mode & 7) != 0 && (ofGroup & (Read | Search)) == (Read | Search)
            ? new SharedGroup(MemoryMarshal.Read<uint>(status[GroupOffset..]), ofGroup)
            : null;
    }

    /// <summary>Objects never change, so the group only reads them.</summary>
    public void ShareFile(string path)
    {
        if (Join(path))
            _ = chmod(path, (int)FilePermissions.Private | (Read << 3));
    }

    public void ShareFolder(string path)
    {
        int mode = (int)FilePermissions.PrivateDirectory | (rights << 3);
        // The unit's RestrictSUIDSGID rejects the first.
        if (Join(path) && chmod(path, mode | SetGroupId) != 0)
            _ = chmod(path, mode);
    }

    /// <returns>False if this user is not in the group. The rights would then go to another one, so the file stays private.</returns>
    private bool Join(string path) =>
        FileOwner.Of(path)?.GroupId == id || (FileOwner.CanSetGroup(id) && lchown(path, uint.MaxValue, id) == 0);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int lchown(string path, uint owner, uint group);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int chmod(string path, int mode);
}
