using System.Net;
using System.Net.NetworkInformation;

namespace Etcd.Networking.Sockets;

/// <summary>The addresses of this machine. A hardened unit forbids the netlink sockets with which .NET lists them.</summary>
public static class LocalAddresses
{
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
}
