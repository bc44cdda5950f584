using System.Runtime.InteropServices;

namespace Etcd.Foundation.Diagnostics;

/// <summary>A system call that threads of a server wait in.</summary>
/// <param name="X64">Its number there; -1 if there is none.</param>
/// <param name="HasFile">Its first argument is an open file.</param>
internal sealed record SystemCall(string Name, int X64, int Arm64, bool HasFile = false)
{
    private static readonly SystemCall[] s_all =
    [
        new("futex", 202, 98), new("epoll_wait", 232, -1), new("epoll_pwait", 281, 22), new("poll", 7, -1), new("ppoll", 271, 73),
        new("nanosleep", 35, 101), new("clock_nanosleep", 230, 115), new("msync", 26, 227),
        new("read", 0, 63, HasFile: true), new("write", 1, 64, HasFile: true), new("readv", 19, 65, HasFile: true), new("writev", 20, 66, HasFile: true),
        new("pread", 17, 67, HasFile: true), new("pwrite", 18, 68, HasFile: true), new("preadv", 295, 69, HasFile: true), new("pwritev", 296, 70, HasFile: true),
        new("fsync", 74, 82, HasFile: true), new("fdatasync", 75, 83, HasFile: true), new("ftruncate", 77, 46, HasFile: true), new("fallocate", 285, 47, HasFile: true),
        new("flock", 73, 32, HasFile: true), new("sendto", 44, 206, HasFile: true), new("sendmsg", 46, 211, HasFile: true),
        new("recvfrom", 45, 207, HasFile: true), new("recvmsg", 47, 212, HasFile: true),
    ];

    public static SystemCall? Find(int number) => RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => Array.Find(s_all, call => call.X64 == number),
        Architecture.Arm64 => Array.Find(s_all, call => call.Arm64 == number),
        _ => null,
    };
}
