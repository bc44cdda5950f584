using System.Runtime.InteropServices;

namespace Etcd.Foundation.Platform;

/// <summary>Ends a process that does nothing but collect garbage, and finds none.</summary>
/// <remarks>With a heap that is full to the last byte, the runtime cannot report the failed allocation: making the report fails the same way,
/// again and again. Between those collections no other managed thread gets a turn, so the C library's timers have to do it. They count
/// processor time, which does not pass while the process is stopped or frozen.</remarks>
internal sealed unsafe class HeapWatchdog
{
    private const int ProcessCpuClock = 2, NotifyOnThread = 2; // CLOCK_PROCESS_CPUTIME_ID, SIGEV_THREAD
    private const long ProgressBytes = 256 << 10;

    /// <summary>Several times what a full collection takes.</summary>
    private const long HeapBytesPerSecond = 32 << 20;

    private readonly delegate* unmanaged<nint, int, Times*, Times*, int> _setTimer;
    private readonly nint _warning, _end;
    private readonly long _leastSeconds;
    private long _fedAt = Environment.TickCount64, _allocatedBytes;
    private TimeSpan _paused;

    private HeapWatchdog(nint setTimer, nint warning, nint end, long leastSeconds)
    {
        _setTimer = (delegate* unmanaged<nint, int, Times*, Times*, int>)setTimer;
        (_warning, _end, _leastSeconds) = (warning, end, leastSeconds);
    }

    /// <param name="exit">A C function, called with <paramref name="exitStatus"/> on a thread of its own.</param>
    /// <param name="leastSeconds">Of processor time after the last feeding; a large heap gets more.</param>
    /// <returns>Null where the system has no such timers.</returns>
    public static HeapWatchdog? TryCreate(nint exit, int exitStatus, long leastSeconds)
    {
        if (!Os.IsLinux || !Environment.Is64BitProcess)
            return null;
        nint program = NativeLibrary.GetMainProgramHandle();
        // Before glibc 2.34 the timers have a library of their own.
        nint timers = NativeLibrary.TryGetExport(program, "timer_create", out _) || !NativeLibrary.TryLoad("librt.so.1", out nint library) ? program : library;
        if (!NativeLibrary.TryGetExport(timers, "timer_create", out nint create) || !NativeLibrary.TryGetExport(program, "warnx", out nint warn))
            return null;
        nint text = Marshal.StringToCoTaskMemUTF8("out of memory, and the garbage collector frees none; the process ends, so that its supervisor can start it again");
        return TryCreateTimer(create, warn, text, out nint warning) && TryCreateTimer(create, exit, exitStatus, out nint end)
            ? new HeapWatchdog(NativeLibrary.GetExport(timers, "timer_settime"), warning, end, leastSeconds)
            : null;
    }

    /// <summary>Puts the end off, unless the process has only been collecting. Call it every second; it allocates nothing.</summary>
    public void Feed()
    {
        (long now, TimeSpan paused, long allocatedBytes) = (Environment.TickCount64, GC.GetTotalPauseDuration(), GC.GetTotalAllocatedBytes());
        if ((paused - _paused).TotalMilliseconds > (now - _fedAt) * 0.75 && allocatedBytes - _allocatedBytes < ProgressBytes)
            return;
        (_fedAt, _paused, _allocatedBytes) = (now, paused, allocatedBytes);
        long seconds = _leastSeconds + (GC.GetTotalMemory(forceFullCollection: false) / HeapBytesPerSecond);
        Set(_warning, seconds);
        Set(_end, seconds + 1);
    }

    private static bool TryCreateTimer(nint create, nint function, nint argument, out nint timer)
    {
        var notice = new Notice { Argument = argument, Kind = NotifyOnThread, Function = function };
        nint made;
        bool isMade = ((delegate* unmanaged<int, Notice*, nint*, int>)create)(ProcessCpuClock, &notice, &made) == 0;
        timer = made;
        return isMade;
    }

    private void Set(nint timer, long seconds)
    {
        var times = new Times { Seconds = seconds };
        _ = _setTimer(timer, 0, &times, null);
    }

    /// <summary><c>struct sigevent</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 64)]
    private struct Notice
    {
        [FieldOffset(0)]
        public nint Argument;

        [FieldOffset(12)]
        public int Kind;

        [FieldOffset(16)]
        public nint Function;
    }

    /// <summary><c>struct itimerspec</c>, without an interval.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 32)]
    private struct Times
    {
        [FieldOffset(16)]
        public long Seconds;
    }
}
