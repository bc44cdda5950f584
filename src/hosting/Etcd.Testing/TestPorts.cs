using System.Net;
using System.Net.Sockets;

namespace Etcd.Testing;

/// <summary>Chooses ports that members keep while they are stopped.</summary>
internal static class TestPorts
{
    // Most systems take ports for outgoing connections from 32768 upwards: below it, nothing takes the port of a member that restarts.
    private const int First = 12_000, Count = 20_000;
    private const int PerProcess = 250;

    // Test projects that run side by side begin in different places.
    private static int s_next = Environment.ProcessId * PerProcess;

    /// <summary>A port that nobody listens on, and that no other call in this process gets.</summary>
    public static int Next()
    {
        for (int attempt = 0; attempt < Count; attempt++)
        {
            int port = First + (int)((uint)Interlocked.Increment(ref s_next) % Count);
            if (IsFree(port))
                return port;
        }
        throw new IOException($"all ports from {First} to {First + Count - 1} of {IPAddress.Loopback} are in use");
    }

    /// <summary>Whether a start failed because a port is in use.</summary>
    public static bool IsTaken(Exception problem)
    {
        for (Exception? each = problem; each is not null; each = each.InnerException)
        {
            if (each is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse })
                return true;
        }
        return false;
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
