using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>The variables that native libraries read.</summary>
[UnsupportedOSPlatform("windows")]
public static class NativeEnvironment
{
    private static string[] s_changed = [];

    /// <summary>Managed code and child processes keep seeing the old value. No other thread may read a variable meanwhile.</summary>
    public static void Set(string name, string value)
    {
        // A write makes .NET keep its own copy of the environment.
        Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name));
        _ = Libc.setenv(name, value, overwrite: 1);
        s_changed = [.. s_changed, name];
    }

    /// <summary>Takes all changes back. Other threads may run, because the C library moves its list only to add a name.</summary>
    public static void Restore()
    {
        foreach (string name in Interlocked.Exchange(ref s_changed, []))
            _ = Environment.GetEnvironmentVariable(name) is { } value ? Libc.setenv(name, value, overwrite: 1) : Libc.unsetenv(name);
    }
}
