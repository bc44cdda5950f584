using System.Net;
using System.Net.Sockets;

namespace Etcd.TestKit;

/// <summary>Ports for servers that must be told theirs.</summary>
public static class Ports
{
    // Below 32768, where the kernel's range for outgoing connections and for port 0 begins: nothing that a test did not ask for takes a port
    // between its choice and its use, or while a server restarts.
    private const int First = 12_000;
    private const int Count = 20_000;
    private const int BlockPorts = 50;

    private static readonly Lock s_lock = new();

    // Kept, because a socket that is collected gives its block up.
    private static readonly List<Socket> s_claims = [];
    private static int s_next = Environment.ProcessId % (Count / BlockPorts) * BlockPorts;

    /// <summary>A port that nobody listens on, and that no other call gets, in this process or another.</summary>
    public static int Next()
    {
        lock (s_lock)
        {
            for (int tries = 0; tries < Count; tries++)
            {
                int port = First + (s_next % Count);
                bool beginsBlock = s_next % BlockPorts == 0;
                s_next += beginsBlock && !TryClaim(port) ? BlockPorts : 1;
                if (!beginsBlock && IsFree(port))
                    return port;
            }
        }
        throw new InvalidOperationException($"all ports from {First} to {First + Count} are taken");
    }

    /// <summary>A block belongs to the process that holds its first port, for UDP.</summary>
    private static bool TryClaim(int port)
    {
        var claim = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            claim.Bind(new IPEndPoint(IPAddress.Loopback, port));
            s_claims.Add(claim);
            return true;
        }
        catch (SocketException)
        {
            claim.Dispose();
            return false;
        }
    }

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Any, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
