using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>The variables that native libraries read. Changing them is not thread-safe.</summary>
[UnsupportedOSPlatform("windows")]
public static class NativeEnvironment
{
    /// <summary>Managed code and child processes keep seeing the old value.</summary>
    public static void Set(string name, string value)
    {
        // A write makes .NET keep its own copy of the environment.
        Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name));
        _ = Libc.setenv(name, value, overwrite: 1);
    }
}
