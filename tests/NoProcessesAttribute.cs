using System.Reflection;
using System.Runtime.InteropServices;
using Xunit.v3;

[assembly: Etcd.TestKit.NoProcesses]

namespace Etcd.TestKit;

/// <summary>Under <c>./dev test --quick</c>, fails a test during which a child process ends. Every test project compiles
/// this file.</summary>
/// <remarks>The signal shows every way to start a process, in tests and in the product.</remarks>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class NoProcessesAttribute : BeforeAfterTestAttribute
{
    // Kept, because a registration that is collected ends.
    private static readonly PosixSignalRegistration? s_children =
        Environment.GetEnvironmentVariable("ETCD_TEST_SIZE") == "quick" && !OperatingSystem.IsWindows()
            ? PosixSignalRegistration.Create(PosixSignal.SIGCHLD, static _ => Volatile.Write(ref s_sawChild, 1))
            : null;

    private static int s_sawChild;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => GC.KeepAlive(s_children);

    public override void After(MethodInfo methodUnderTest, IXunitTest test) => Assert.True(
        Interlocked.Exchange(ref s_sawChild, 0) == 0,
        "this test, or one that ran beside it, has started a process; add that test to tests/quick.txt, so that --quick leaves it out");
}
