using System.Net;
using System.Net.Sockets;

namespace Etcd.Foundation.Platform;

/// <summary>What only the sockets of Windows need. Elsewhere, this class does nothing.</summary>
public static class WindowsSockets
{
    /// <summary>Makes a closed port of this machine refuse the socket at once. Windows would try again for two seconds, which is as long as
    /// etcdctl waits, so a stopped member would look like one that does not respond.</summary>
    public static void SkipRetriesOnLoopback(Socket socket, IPAddress remote)
    {
        const int InitialTimeout = unchecked((int)0x98000011); // SIO_TCP_INITIAL_RTO
        if (!OperatingSystem.IsWindows() || !IPAddress.IsLoopback(remote))
            return;
        try
        {
            // TCP_INITIAL_RTO_PARAMETERS: u16 round trip (unspecified), u8 retransmissions (none), and padding.
            socket.IOControl(InitialTimeout, [0xFF, 0xFF, 0xFE, 0], null);
        }
        catch (SocketException)
        {
            // Wine and early versions of Windows 10 lack it.
        }
    }
}
