using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Benchmarks.Load.Sickness;

/// <summary>Finds the other end of a local TCP connection with sock_diag(7). Reading <c>/proc/net/tcp</c> takes milliseconds.</summary>
/// <remarks><code>
/// request   0 length   4 type   6 flags   16 family   17 protocol   24, 26 ports   28, 44 addresses   64 cookie, all ones for any
/// response  0 length   4 type   84 inode
/// </code></remarks>
internal static partial class LoopbackSockets
{
    private const int Netlink = 16, Datagram = 2, CloseOnExec = 0x80000, Diagnostics = 4;
    private const byte RequestBytes = 72, ByFamily = 20, IsRequest = 1, Internet = 2, Tcp = 6;

    /// <returns>The name of the other socket in <c>/proc/PID/fd</c>.</returns>
    public static string NameOtherEnd(Socket socket)
    {
        var remote = (IPEndPoint)socket.RemoteEndPoint!;
        var local = (IPEndPoint)socket.LocalEndPoint!;
        byte[] request = new byte[RequestBytes], response = new byte[88];
        (request[0], request[4], request[6], request[16], request[17]) = (RequestBytes, ByFamily, IsRequest, Internet, Tcp);
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(24), (ushort)remote.Port);
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(26), (ushort)local.Port);
        remote.Address.GetAddressBytes().CopyTo(request, 28);
        local.Address.GetAddressBytes().CopyTo(request, 44);
        request.AsSpan(64).Fill(byte.MaxValue);
        using var handle = new SafeFileHandle(Open(Netlink, Datagram | CloseOnExec, Diagnostics), ownsHandle: true);
        using var kernel = new FileStream(handle, FileAccess.ReadWrite, bufferSize: 0);
        kernel.Write(request);
        return kernel.Read(response) == response.Length && response[4] == ByFamily
            ? $"socket:[{BitConverter.ToUInt32(response, 84)}]"
            : throw new IOException($"the kernel knows no connection from {remote} to {local}");
    }

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int Open(int family, int type, int protocol);
}
