using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Etcd.Networking.Polling;

/// <summary>Linux's epoll, for one event at a time.</summary>
internal sealed unsafe partial class Epoll
{
    public const uint Readable = 0x1, Writable = 0x4;

    private const uint Error = 0x8, HangUp = 0x10, OneShot = 1 << 30;
    private const int CloseOnExec = 0x80000, Add = 1, Modify = 3;
    private const int NotFound = 2, Interrupted = 4;
    private const int EventBytes = 16;

    // struct epoll_event is packed on x86 alone.
    private static readonly int s_idOffset = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 4 : 8;

    private readonly int _descriptor;

    private Epoll(int descriptor) => _descriptor = descriptor;

    /// <returns>Null on other systems, and if the kernel rejects it. It stays open as long as the process lives.</returns>
    public static Epoll? TryCreate() =>
        OperatingSystem.IsLinux() && Create(CloseOnExec) is >= 0 and var descriptor ? new Epoll(descriptor) : null;

    /// <summary>Asks for one event under this id. It comes at once if the socket is ready.</summary>
    /// <returns>False if the kernel has no memory for it, or allows no more.</returns>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public bool TryArm(SafeHandle socket, uint events, long id)
    {
        byte* wanted = stackalloc byte[EventBytes];
        Unsafe.WriteUnaligned(wanted, events | OneShot);
        Unsafe.WriteUnaligned(wanted + s_idOffset, id);
        return Control(_descriptor, Modify, socket, wanted) == 0
            || (Marshal.GetLastPInvokeError() == NotFound && Control(_descriptor, Add, socket, wanted) == 0);
    }

    /// <summary>Sleeps until the next event. Of several threads that wait, the kernel wakes the one that came last.</summary>
    /// <returns>A connection that has ended counts as readable and writable.</returns>
    public (long Id, uint Events) Wait()
    {
        byte* found = stackalloc byte[EventBytes];
        while (WaitFor(_descriptor, found, count: 1, Timeout.Infinite) is not 1 and var result)
        {
            if (result < 0 && Marshal.GetLastPInvokeError() != Interrupted)
                throw new IOException($"epoll_wait: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        uint events = Unsafe.ReadUnaligned<uint>(found);
        return (Unsafe.ReadUnaligned<long>(found + s_idOffset), (events & (Error | HangUp)) == 0 ? events : Readable | Writable);
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1")]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int descriptor, int operation, SafeHandle socket, byte* wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitFor(int descriptor, byte* found, int count, int timeout);
}
