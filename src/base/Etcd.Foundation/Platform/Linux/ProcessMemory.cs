using System.Runtime.InteropServices;

namespace Etcd.Foundation.Platform;

/// <summary>The memory of this process as a whole.</summary>
public static class ProcessMemory
{
    private const int Current = 1, Future = 2, OnFault = 4; // MCL_…

    /// <summary>Keeps every page that the process touches from now on in RAM. Pages are not touched for it: address space that is only
    /// reserved stays free.</summary>
    /// <returns>Null, or the system's reason why not.</returns>
    public static string? TryLock()
    {
        if (!Os.IsLinux)
            return "only Linux can do it";
        return LinuxLibc.mlockall(Current | Future | OnFault) == 0 ? null : Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
    }
}
