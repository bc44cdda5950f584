using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Gives a file the owner, group, mode and ACL of another. It works on descriptors, so no link can redirect it.</summary>
[SupportedOSPlatform("linux")]
internal static unsafe class FileRights
{
    private const string AclName = "system.posix_acl_access";
    private const int MostAclBytes = 4096;
    private const uint Unchanged = uint.MaxValue;
    private const UnixFileMode GroupBits = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;

    /// <exception cref="IOException">Some of them could not be given; the others were.</exception>
    public static void Copy(SafeFileHandle from, SafeFileHandle to)
    {
        if (FileStatus.Read(from) is not { } old || FileStatus.Read(to) is not { } fresh)
            return;
        bool hasGroup = old.GroupId == fresh.GroupId
            || (FileOwner.CanSetGroup(old.GroupId) && Libc.fchown(to, Unchanged, old.GroupId) == 0);
        // The rights of one group must not pass to another.
        File.SetUnixFileMode(to, hasGroup ? old.Permissions : old.Permissions & ~GroupBits);
        if (!hasGroup)
            throw new IOException($"user {FileStatus.CurrentUser} is not in the group {old.Group}");
        byte* acl = stackalloc byte[MostAclBytes];
        if (LinuxLibc.fgetxattr(from, AclName, acl, MostAclBytes) is > 0 and var bytes
            && LinuxLibc.fsetxattr(to, AclName, acl, (nuint)bytes, 0) != 0)
        {
            throw new IOException($"cannot copy the ACL: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        if (old.UserId != fresh.UserId && (!FileOwner.CanBeSet || Libc.fchown(to, old.UserId, Unchanged) != 0))
            throw new IOException($"user {FileStatus.CurrentUser} may not give a file to {old.Owner}");
    }
}
