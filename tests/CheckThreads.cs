using System.Runtime.CompilerServices;

namespace Etcd.Tests;

/// <summary>Compiled into every test program. The servers that it starts inherit the variable.</summary>
internal static class CheckThreads
{
    // ThreadRules.Variable; not every test project references Etcd.Foundation.
    [ModuleInitializer]
    internal static void SwitchOn() => Environment.SetEnvironmentVariable("CHECK_ETCD_THREADS", "1");
}
