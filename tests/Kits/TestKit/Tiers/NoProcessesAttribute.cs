using System.Reflection;
using System.Runtime.InteropServices;
using Xunit.v3;

namespace Etcd.TestKit.Tiers;

/// <summary>In the local tier, fails a test during which a child process ends. Every test project has this attribute.</summary>
/// <remarks>The signal shows every way to start a process, in tests and in the product.</remarks>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class NoProcessesAttribute : BeforeAfterTestAttribute
{
    // Kept, because a registration that is collected ends.
    private static readonly PosixSignalRegistration? s_children =
        Tier.IsLocal && !OperatingSystem.IsWindows()
            ? PosixSignalRegistration.Create(PosixSignal.SIGCHLD, static _ => Volatile.Write(ref s_sawChild, 1))
            : null;

    private static int s_sawChild;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => GC.KeepAlive(s_children);

    public override void After(MethodInfo methodUnderTest, IXunitTest test) => Assert.True(
        Interlocked.Exchange(ref s_sawChild, 0) == 0,
        "this test, or one that ran beside it, has started a process; mark that test [SystemTest]");
}
