using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>Calls <c>stat</c> through the runtime's own native library, whose structure is the same on every Unix.</summary>
/// <remarks>.NET has no public way to learn a file's owner, or to tell a pipe or a socket from a file.</remarks>
[UnsupportedOSPlatform("windows")]
internal static unsafe partial class RuntimeStat
{
    public static FileStatus? Read(string path)
    {
        // Flags, mode, user and group come first. The buffer has four times the size of the whole structure.
        uint* status = stackalloc uint[128];
        return Stat(path, status) == 0 ? new FileStatus(status[2], (int)status[1]) { GroupId = status[3] } : null;
    }

    [LibraryImport("libSystem.Native", EntryPoint = "SystemNative_Stat", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Stat(string path, uint* status);
}
