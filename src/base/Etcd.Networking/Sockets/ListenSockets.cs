using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Platform;
using Etcd.Networking.Dialling;

namespace Etcd.Networking.Sockets;

/// <summary>The addresses that a process will listen on, taken before it does anything that cannot be undone: a taken port is found out before
/// the first byte is written.</summary>
/// <remarks>A taken address refuses connections until its server listens. Thread-safe.</remarks>
/// <param name="isShared">Other processes of the same user may listen on the same addresses (SO_REUSEPORT); the kernel spreads connections
/// over them.</param>
public sealed class ListenSockets(bool isShared = false) : IDisposable
{
    // The same numbers on every Linux architecture that .NET runs on.
    private const int SocketLevel = 1, ReuseAddress = 2, ReusePort = 15;

    private readonly Lock _gate = new();
    private readonly List<(EndPoint Address, Socket Socket)> _reserved = [];

    public bool IsShared => isShared;

    /// <summary>Takes an address for this process.</summary>
    /// <param name="leavesIPv6"><c>0.0.0.0</c> stands for IPv4 alone, because an IPv6 address has a listener on the same port.</param>
    /// <exception cref="SocketException">The address is in use or not of this machine.</exception>
    /// <exception cref="IOException">The path of a unix socket cannot be used.</exception>
    public void Reserve(EndPoint address, bool leavesIPv6 = false)
    {
        Socket socket = Bind(address, leavesIPv6);
        // .NET sets SO_REUSEADDR, which lets two processes bind one address as long as neither listens.
        SetReuse(socket, ReuseAddress, isOn: false);
        lock (_gate)
            _reserved.Add((address, socket));
    }

    /// <summary>The socket of a reserved address, or a new one, bound and ready to listen. The caller owns it.</summary>
    /// <inheritdoc cref="Reserve"/>
    public Socket Take(EndPoint address)
    {
        lock (_gate)
        {
            int at = _reserved.FindIndex(entry => entry.Address.Equals(address));
            if (at >= 0)
            {
                Socket socket = _reserved[at].Socket;
                _reserved.RemoveAt(at);
                // For the next start: connections of this one that are still closing must not keep it from the address.
                SetReuse(socket, ReuseAddress, isOn: true);
                return socket;
            }
        }
        return Bind(address, leavesIPv6: false);
    }

    /// <summary>Gives back what nobody took.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _reserved.ForEach(static entry => entry.Socket.Dispose());
            _reserved.Clear();
        }
    }

    private Socket Bind(EndPoint address, bool leavesIPv6)
    {
        if (address is UnixDomainSocketEndPoint unix)
            return UnixListener.Bind(unix);
        // Compat: as in Go, either wildcard is every address of both families, or of IPv4 on a machine without IPv6.
        if (address is IPEndPoint any && HostAddresses.IsWildcard(any.Address) && !leavesIPv6)
            address = new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, any.Port);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (isShared)
                SetReuse(socket, ReusePort, isOn: true);
            if (address is IPEndPoint { Address: var ip } && ip.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            // Accepted connections inherit it. Without it, one whose client's machine has vanished stays for ever.
            Dialer.KeepAlive(socket);
            socket.Bind(address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void SetReuse(Socket socket, int option, bool isOn)
    {
        if (socket.AddressFamily != AddressFamily.Unix)
            LinuxSockets.SetOption(socket, SocketLevel, option, isOn ? 1 : 0);
    }
}
