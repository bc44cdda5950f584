namespace Etcd.Foundation.Platform;

/// <summary>Keeps a crash from writing this process's memory, with its keys and passwords, to a disk or a crash reporter.</summary>
/// <remarks>It lowers only the soft limit, so an operator can raise that again (docs/internals/debugging.md).</remarks>
public static class CoreDumps
{
    private const int CoreBytes = 4; // RLIMIT_CORE

    /// <summary>With 0, the kernel still pipes a core to a crash reporter. With 1, it writes none at all.</summary>
    private const int NoCore = 1;

    private static readonly Lock s_lock = new();
    private static LinuxLibc.Limit? s_inherited;

    /// <summary>Every program calls this first.</summary>
    public static void Forbid()
    {
        lock (s_lock)
        {
            if (!Os.IsLinux || LinuxLibc.getrlimit(CoreBytes, out LinuxLibc.Limit limit) != 0)
                return;
            s_inherited ??= limit;
            _ = LinuxLibc.setrlimit(CoreBytes, limit with { Soft = Math.Min(NoCore, limit.Hard) });
        }
    }

    /// <summary>Starts a user's command with the limit that this process was started with.</summary>
    public static T AsInherited<T>(Func<T> start)
    {
        lock (s_lock)
        {
            if (!Os.IsLinux || s_inherited is not { } inherited)
                return start();
            _ = LinuxLibc.setrlimit(CoreBytes, inherited);
            try
            {
                return start();
            }
            finally
            {
                Forbid();
            }
        }
    }
}
