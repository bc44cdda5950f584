using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Etcd.TestKit.Disks;

/// <summary>Starts processes whose calls of fsync and fdatasync can be delayed, as a slow or hung disk delays them.</summary>
/// <remarks>A seccomp filter passes each call to a thread of this process (seccomp_unotify(2)), because <c>LD_PRELOAD</c> does not reach
/// Go's programs. It needs Linux 5.19, but not root. benchmarks/Load compiles this file too.</remarks>
public sealed partial class SyncDelayer
{
    private volatile Rule _rule = new(TimeSpan.Zero, "");

    /// <summary>The delay of a disk that hangs.</summary>
    public static TimeSpan Forever => TimeSpan.MaxValue;

    /// <summary>Sets how long each sync waits before it runs. This also applies to the syncs that are waiting.</summary>
    /// <param name="pathPart">Only files and directories whose path contains this text are delayed.</param>
    public void Delay(TimeSpan delay, string pathPart = "") => _rule = new Rule(delay, pathPart);

    public void Heal() => Delay(TimeSpan.Zero);

    public Process Start(ProcessStartInfo start)
    {
        // This makes the runtime create its signal thread now. Created by Process.Start, that thread would inherit the filter.
        PosixSignalRegistration.Create(PosixSignal.SIGQUIT, static _ => { }).Dispose();

        // A filter stays on its thread for good, so the process is started by a thread that then exits.
        (int listener, Process process) = Task.Factory.StartNew(
            () => (FilterThisThread(), Process.Start(start)!),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).GetAwaiter().GetResult();
        new Thread(() => Serve(listener)) { IsBackground = true, Name = "sync-delayer" }.Start();
        return process;
    }

    /// <returns>The descriptor from which the intercepted calls are read.</returns>
    private static unsafe int FilterThisThread()
    {
        const int NoNewPrivileges = 38, SetFilter = 1, NewListener = 8, WaitKillably = 32;
        const ushort LoadWord = 0x20, JumpIfEqual = 0x15, Return = 0x06;
        const uint Allow = 0x7fff0000, Notify = 0x7fc00000;
        (int seccomp, uint fsync, uint fdatasync) =
            RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? (277, 82u, 83u) : (317, 74u, 75u);
        Instruction[] instructions =
        [
            new(LoadWord, 0, 0, 0), // The number of the call.
            new(JumpIfEqual, 2, 0, fsync),
            new(JumpIfEqual, 1, 0, fdatasync),
            new(Return, 0, 0, Allow),
            new(Return, 0, 0, Notify),
        ];
        if (Prctl(NoNewPrivileges, 1, 0, 0, 0) != 0)
            throw new Win32Exception();
        fixed (Instruction* first = instructions)
        {
            // As with a real disk, only a fatal signal ends the wait.
            nint listener = SystemCall(seccomp, SetFilter, NewListener | WaitKillably, new((ushort)instructions.Length, (nint)first));
            return listener >= 0
                ? (int)listener
                : throw new IOException($"delaying syncs needs seccomp of Linux 5.19: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    /// <summary>Lets each call continue when it is due, until the process has exited.</summary>
    private void Serve(int listener)
    {
        const short Readable = 1, HungUp = 16;
        const uint ReceiveCall = 0xc0502100, SendResponse = 0xc0182101, Continue = 1;
        List<(Call Call, long Since)> waiting = [];
        var ready = new PollEntry(listener, Readable, 0);
        while ((ready.Happened & HungUp) == 0)
        {
            Call received = default;
            bool hasCall = Poll(ref ready, 1, waiting.Count > 0 ? 2 : -1) > 0 && (ready.Happened & Readable) != 0;
            if (hasCall && Receive(listener, ReceiveCall, ref received) == 0)
                waiting.Add((received, Stopwatch.GetTimestamp()));
            foreach ((Call call, long since) in waiting.FindAll(one => !_rule.Holds(one.Call, one.Since)))
            {
                _ = Send(listener, SendResponse, new Response(call.Id, 0, 0, Continue)); // Fails if the caller was killed.
                waiting.Remove((call, since));
            }
        }
        _ = Close(listener);
    }

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true)]
    private static partial int Prctl(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint SystemCall(nint number, nint operation, nint flags, in Filter filter);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollEntry entry, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Receive(int listener, nuint request, ref Call call);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Send(int listener, nuint request, in Response response);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);

    private sealed record Rule(TimeSpan Time, string PathPart)
    {
        public bool Holds(Call call, long since) => Stopwatch.GetElapsedTime(since) < Time && (PathPart.Length == 0 || Matches(call));

        private bool Matches(Call call) =>
            new FileInfo($"/proc/{call.Thread}/fd/{call.Descriptor}").LinkTarget?.Contains(PathPart, StringComparison.Ordinal) ?? true;
    }

    /// <summary><c>struct sock_filter</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand);

    /// <summary><c>struct sock_fprog</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Filter(ushort Length, nint Instructions);

    /// <summary><c>struct pollfd</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollEntry(int Descriptor, short Wanted, short Happened);

    /// <summary><c>struct seccomp_notif</c>, with fields up to the call's first argument.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 80)]
    private readonly record struct Call(ulong Id, int Thread, uint Flags, int Number, uint Machine, ulong Address, int Descriptor);

    /// <summary><c>struct seccomp_notif_resp</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Response(ulong Id, long Value, int Error, uint Flags);
}
