using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Etcd.Foundation.Platform;

/// <summary>What only Linux's sockets can do. Elsewhere, these methods do nothing.</summary>
public static class LinuxSockets
{
    /// <summary>Sets an option by Linux's numbers.</summary>
    /// <exception cref="SocketException">The socket or the kernel lacks it.</exception>
    public static void SetOption(Socket socket, int level, int option, int value)
    {
        if (Os.IsLinux)
            socket.SetRawSocketOption(level, option, BitConverter.GetBytes(value));
    }

    /// <summary>The first IPv4 address of a network interface; null if it has none.</summary>
    /// <remarks>A hardened unit forbids the netlink sockets with which .NET lists addresses.</remarks>
    public static IPAddress? IPv4Of(string interfaceName)
    {
        // struct ifreq: 16 bytes of name, then a sockaddr_in, whose address follows 2 bytes of family and 2 of port.
        const int RequestBytes = 40, NameBytes = 16, AddressOffset = NameBytes + 4;
        const nuint GetAddress = 0x8915; // SIOCGIFADDR
        Span<byte> request = stackalloc byte[RequestBytes];
        request.Clear();
        if (!Os.IsLinux || !Socket.OSSupportsIPv4 || !Encoding.UTF8.TryGetBytes(interfaceName, request[..(NameBytes - 1)], out _))
            return null;
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        return LinuxLibc.ioctl((int)socket.Handle, GetAddress, request) == 0 ? new IPAddress(request.Slice(AddressOffset, 4)) : null;
    }
}
