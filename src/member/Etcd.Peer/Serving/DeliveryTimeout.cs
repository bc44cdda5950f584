using System.Net.Sockets;
using Etcd.Foundation.Platform;
using Etcd.Networking.Polling;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>Lets the kernel close a connection whose bytes the other machine does not acknowledge.</summary>
/// <remarks>A write succeeds as long as the kernel's buffer has room. Behind a firewall that drops a stream's packets, its messages would
/// vanish for a quarter of an hour, although they could be posted to the other member.</remarks>
internal static class DeliveryTimeout
{
    private const int UserTimeout = 18; // TCP_USER_TIMEOUT

    public static void Set(HttpContext http, TimeSpan timeout)
    {
        if (http.Features.Get<ConnectedSocket>() is not { } connection)
            return;
        try
        {
            LinuxSockets.SetOption(connection.Socket, (int)SocketOptionLevel.Tcp, UserTimeout, (int)timeout.TotalMilliseconds);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // A Unix socket or a sandbox lacks the option, and a connection that has just closed does not need it.
        }
    }
}
