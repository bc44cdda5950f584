using System.Net.Sockets;
using Etcd.Foundation.Platform;

namespace Etcd.Http.Sockets;

/// <summary>Limits what the kernel holds for a client that does not read.</summary>
/// <remarks>Linux buffers up to 4 MB for each connection, out of a budget that all TCP connections share (net.ipv4.tcp_mem). A few hundred
/// stalled clients use it up, and then the messages between members starve. Bytes that are on their way do not count towards the limit, so
/// a distant client is as fast as without it.</remarks>
internal static class UnsentBytes
{
    private const int NotSentLowWaterMark = 25; // TCP_NOTSENT_LOWAT
    private const int MostBytes = 128 * 1024;

    public static void Limit(Socket socket)
    {
        try
        {
            LinuxSockets.SetOption(socket, (int)SocketOptionLevel.Tcp, NotSentLowWaterMark, MostBytes);
        }
        catch (SocketException)
        {
            // A sandbox that imitates Linux may lack the option. The connection works without it.
        }
    }
}
