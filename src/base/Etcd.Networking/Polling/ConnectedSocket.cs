using System.Net.Sockets;

namespace Etcd.Networking.Polling;

/// <summary>A connected socket that does not block, with the waits of one reader and one writer.</summary>
/// <remarks>It owns the socket. Nobody else may begin an asynchronous operation on it: .NET would then wake its own threads for each
/// packet, too.</remarks>
public abstract class ConnectedSocket : IDisposable
{
    private protected ConnectedSocket(Socket socket)
    {
        Socket = socket;
        socket.Blocking = false;
    }

    /// <summary>For receiving, and for options.</summary>
    public Socket Socket { get; }

    public static ConnectedSocket Open(Socket socket) => SocketThreads.AreAvailable ? new PolledSocket(socket) : new RuntimeSocket(socket);

    /// <summary>Waits until a receive is worth trying. Also bytes that are there already wait for their turn: a sender that never pauses
    /// must not keep a thread.</summary>
    /// <returns><see cref="SocketError.OperationAborted"/> if the socket is disposed in the meantime.</returns>
    /// <exception cref="ObjectDisposedException">It was disposed before.</exception>
    public abstract ValueTask<SocketError> WaitForBytesAsync();

    /// <summary>Sends all bytes.</summary>
    /// <exception cref="SocketException">The connection has ended.</exception>
    public abstract ValueTask SendAsync(ReadOnlyMemory<byte> bytes);

    /// <summary>Sends all pieces, and may change the list.</summary>
    /// <exception cref="SocketException">The connection has ended.</exception>
    public abstract ValueTask SendAsync(List<ArraySegment<byte>> pieces);

    /// <summary>Callable from any thread, and more than once.</summary>
    public abstract void Dispose();
}
