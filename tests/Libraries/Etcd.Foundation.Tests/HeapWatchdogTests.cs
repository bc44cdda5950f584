using System.Runtime.InteropServices;
using Etcd.Foundation.Platform;

namespace Etcd.Foundation.Tests;

public sealed class HeapWatchdogTests
{
    private static readonly Exit s_exit = static status => Volatile.Write(ref s_status, status);
    private static int s_status;

    private delegate void Exit(int status);

    [Fact]
    [OnlyOn(OsKind.Linux, "timers on processor time")]
    public void Process_ThatComputesWithoutFeedingIt_IsEnded()
    {
        HeapWatchdog watchdog = HeapWatchdog.TryCreate(Marshal.GetFunctionPointerForDelegate(s_exit), exitStatus: 7, leastSeconds: 0)!;
        GC.KeepAlive(new byte[1 << 20]); // Progress, whatever the collector has done meanwhile.
        watchdog.Feed();
        for (long end = Environment.TickCount64 + 120_000; Volatile.Read(ref s_status) == 0 && Environment.TickCount64 < end;)
            Thread.SpinWait(1000);
        Assert.Equal(7, s_status);
    }
}
