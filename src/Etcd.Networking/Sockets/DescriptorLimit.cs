using System.Runtime.InteropServices;

namespace Etcd.Networking.Sockets;

/// <summary>How many files and sockets this process may have open at a time.</summary>
public static partial class DescriptorLimit
{
    // The same number on the Linux architectures that .NET runs on.
    private const int OpenFiles = 7; // RLIMIT_NOFILE

    /// <summary>Raises the limit as far as the system allows: the usual 1024 are meant for programs that use select().</summary>
    /// <returns>The new limit; null if there is none or it is unknown.</returns>
    public static long? Raise()
    {
        if (!OperatingSystem.IsLinux() || getrlimit(OpenFiles, out Limit limit) != 0)
            return null;
        if (limit.Soft < limit.Hard && setrlimit(OpenFiles, new Limit(limit.Hard, limit.Hard)) == 0)
            limit = new Limit(limit.Hard, limit.Hard);
        return limit.Soft <= long.MaxValue ? (long)limit.Soft : null;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int getrlimit(int resource, out Limit limit);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setrlimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}
