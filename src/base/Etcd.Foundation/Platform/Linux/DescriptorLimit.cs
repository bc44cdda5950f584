namespace Etcd.Foundation.Platform;

/// <summary>How many files and sockets this process may have open at a time.</summary>
public static class DescriptorLimit
{
    // The same number on the Linux architectures that .NET runs on.
    private const int OpenFiles = 7; // RLIMIT_NOFILE

    /// <summary>Raises the limit as far as the system allows: the usual 1024 are meant for programs that use select().</summary>
    /// <returns>The new limit; null if there is none or it is unknown.</returns>
    public static long? Raise()
    {
        if (!Os.IsLinux || LinuxLibc.getrlimit(OpenFiles, out LinuxLibc.Limit limit) != 0)
            return null;
        if (limit.Soft < limit.Hard && LinuxLibc.setrlimit(OpenFiles, limit with { Soft = limit.Hard }) == 0)
            limit = limit with { Soft = limit.Hard };
        return limit.Soft <= long.MaxValue ? (long)limit.Soft : null;
    }
}
