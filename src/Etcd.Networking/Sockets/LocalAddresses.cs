using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace Etcd.Networking.Sockets;

/// <summary>The addresses of this machine. A hardened unit forbids the netlink sockets with which .NET lists them.</summary>
public static partial class LocalAddresses
{
    // struct ifreq: 16 bytes of name, then a sockaddr_in, whose address follows 2 bytes of family and 2 of port.
    private const int RequestBytes = 40, NameBytes = 16, AddressOffset = NameBytes + 4;
    private const nuint GetAddress = 0x8915; // SIOCGIFADDR

    /// <summary>Whether a connection to the address stays on this machine; false if that cannot be found out.</summary>
    public static bool Contains(IPAddress address)
    {
        try
        {
            return IPAddress.IsLoopback(address) || HostAddresses.IsWildcard(address) || NetworkInterface.GetAllNetworkInterfaces()
                .Any(card => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)));
        }
        catch (NetworkInformationException)
        {
            return false;
        }
    }

    /// <summary>The first IPv4 address of a Linux network interface; null if it has none.</summary>
    public static IPAddress? IPv4Of(string interfaceName)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        request.Clear();
        if (!Socket.OSSupportsIPv4 || !Encoding.UTF8.TryGetBytes(interfaceName, request[..(NameBytes - 1)], out _))
            return null;
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        return ioctl((int)socket.Handle, GetAddress, request) == 0 ? new IPAddress(request.Slice(AddressOffset, 4)) : null;
    }

    [LibraryImport("libc")]
    private static partial int ioctl(int descriptor, nuint command, Span<byte> request);
}
