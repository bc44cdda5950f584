using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Etcd.Foundation.Platform;

/// <summary>Linux's epoll, for one event at a time.</summary>
public sealed unsafe class Epoll
{
    public const uint Readable = 0x1, Writable = 0x4;

    private const uint Error = 0x8, HangUp = 0x10, OneShot = 1 << 30;
    private const int CloseOnExec = 0x80000, Add = 1, Modify = 3;
    private const int EventBytes = 16;

    // struct epoll_event is packed on x86 alone.
    private static readonly int s_idOffset = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 4 : 8;

    private readonly int _descriptor;

    private Epoll(int descriptor) => _descriptor = descriptor;

    /// <returns>Null on other systems, and if the kernel rejects it. It stays open as long as the process lives.</returns>
    public static Epoll? TryCreate() =>
        Os.IsLinux && LinuxLibc.epoll_create1(CloseOnExec) is >= 0 and var descriptor ? new Epoll(descriptor) : null;

    /// <summary>Asks for one event under this id. It comes at once if the socket is ready.</summary>
    /// <returns>False if the kernel has no memory for it, or allows no more.</returns>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public bool TryArm(SafeHandle socket, uint events, long id)
    {
        Debug.Assert(Os.IsLinux, "TryCreate makes none elsewhere");
        byte* wanted = stackalloc byte[EventBytes];
        Unsafe.WriteUnaligned(wanted, events | OneShot);
        Unsafe.WriteUnaligned(wanted + s_idOffset, id);
        return LinuxLibc.epoll_ctl(_descriptor, Modify, socket, wanted) == 0
            || (Errno.Last == Errno.NotFound && LinuxLibc.epoll_ctl(_descriptor, Add, socket, wanted) == 0);
    }

    /// <summary>Sleeps until the next event. Of several threads that wait, the kernel wakes the one that came last.</summary>
    /// <returns>A connection that has ended counts as readable and writable.</returns>
    public (long Id, uint Events) Wait()
    {
        Debug.Assert(Os.IsLinux, "TryCreate makes none elsewhere");
        byte* found = stackalloc byte[EventBytes];
        while (LinuxLibc.epoll_wait(_descriptor, found, count: 1, Timeout.Infinite) is not 1 and var result)
        {
            if (result < 0 && Errno.Last != Errno.Interrupted)
                throw new IOException($"epoll_wait: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        uint events = Unsafe.ReadUnaligned<uint>(found);
        return (Unsafe.ReadUnaligned<long>(found + s_idOffset), (events & (Error | HangUp)) == 0 ? events : Readable | Writable);
    }
}
