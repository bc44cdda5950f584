using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Stands in for Unix modes. What other users may not read is created with an ACL that names only this user and the system, and
/// inherits nothing.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAcl
{
    public static bool IsPrivate(UnixFileMode permissions) => !permissions.HasFlag(UnixFileMode.OtherRead);

    /// <summary>A file that exists keeps its ACL.</summary>
    public static SafeFileHandle CreatePrivateFile(string path, FileMode mode) => new FileInfo(path).Create(
        mode, FileSystemRights.Read | FileSystemRights.Write | FileSystemRights.Synchronize, WindowsFiles.ShareAll, bufferSize: 1,
        FileOptions.None, Restrict(new FileSecurity(), InheritanceFlags.None)).SafeFileHandle;

    public static void CreatePrivateDirectory(string path)
    {
        var folder = new DirectoryInfo(path);
        folder.Parent?.Create();
        folder.Create(Restrict(new DirectorySecurity(), InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit));
    }

    public static void Copy(string from, string to)
    {
        try
        {
            // .NET writes only the parts of an ACL that were set.
            var copy = new FileSecurity();
            byte[] old = new FileInfo(from).GetAccessControl(AccessControlSections.Access).GetSecurityDescriptorBinaryForm();
            copy.SetSecurityDescriptorBinaryForm(old, AccessControlSections.Access);
            new FileInfo(to).SetAccessControl(copy);
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or InvalidOperationException or NotSupportedException)
        {
            throw new IOException($"cannot copy the ACL: {failure.Message}", failure);
        }
    }

    private static T Restrict<T>(T acl, InheritanceFlags heirs)
        where T : FileSystemSecurity
    {
        using var self = WindowsIdentity.GetCurrent();
        acl.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (SecurityIdentifier user in new[] { self.User!, new SecurityIdentifier(WellKnownSidType.LocalSystemSid, null) })
            acl.AddAccessRule(new(user, FileSystemRights.FullControl, heirs, PropagationFlags.None, AccessControlType.Allow));
        return acl;
    }
}
