using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>Sends and ignores signals. .NET can only handle them, and kill a process.</summary>
public static class Signals
{
    private const int HangUp = 1, Interrupt = 2, Terminate = 15;
    private const nint DefaultAction = 0, Ignore = 1; // SIG_DFL, SIG_IGN

    /// <summary>Asks a child to end, which gives it the chance to clean up. Without effect if it has ended. Windows kills it.</summary>
    public static void AskToEnd(Process child)
    {
        if (child.HasExited)
            return;
        if (Os.IsUnix)
            _ = Libc.kill(child.Id, Terminate);
        else
            child.Kill(entireProcessTree: true);
    }

    /// <summary>Sends SIGTERM to a child that has not been waited for.</summary>
    [SupportedOSPlatform("linux")]
    public static void AskToEnd(int childId) => _ = Libc.kill(childId, Terminate);

    /// <summary>Makes the signals harmless that end a process by default and say nothing to this one: SIGUSR1 and its like.</summary>
    public static void IgnoreOthers()
    {
        const int LastSignal = 64;
        if (!Os.IsLinux)
            return;
        // SIGUSR1, SIGUSR2, SIGALRM, SIGXCPU, SIGXFSZ, SIGVTALRM, SIGPROF, SIGIO, SIGPWR.
        foreach (int number in (ReadOnlySpan<int>)[10, 12, 14, 24, 25, 26, 27, 29, 30])
            _ = Libc.signal(number, Ignore);
        // The runtime stops threads with the first real-time signal, which is 34 with glibc and 35 with musl.
        for (int number = LinuxLibc.FirstRealTimeSignal() + 1; number <= LastSignal; number++)
            _ = Libc.signal(number, Ignore);
    }

    /// <summary>Sends a signal to this process, as if it had no handler.</summary>
    /// <returns>False where there are no signals, and for process 1, which the kernel spares.</returns>
    internal static bool TryRaiseUnhandled(PosixSignal signal, Action? before)
    {
        int number = signal switch
        {
            PosixSignal.SIGHUP => HangUp,
            PosixSignal.SIGINT => Interrupt,
            PosixSignal.SIGTERM => Terminate,
            _ => 0,
        };
        if (!Os.IsUnix || Environment.ProcessId == 1 || number == 0)
            return false;
        before?.Invoke();
        _ = Libc.signal(number, DefaultAction);
        _ = Libc.kill(Environment.ProcessId, number);
        return true;
    }
}
