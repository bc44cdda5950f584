using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Threading;
using Etcd.Networking.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Http.Sockets;

/// <summary>Accepts connections no faster than the server sets them up. In a storm they wait in the kernel, not in front of the requests
/// of clients that are connected already.</summary>
internal sealed class SocketListeners(ListenSockets sockets, MemoryAccountant? memory, bool takesTurns) : IConnectionListenerFactory
{
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            Socket socket = sockets.Take(endpoint);
            socket.Listen(int.MaxValue); // The kernel lowers it to net.core.somaxconn, which Go asks for, too.
            return ValueTask.FromResult<IConnectionListener>(new Listener(socket, endpoint, memory, takesTurns));
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }
    }

    private sealed class Listener(Socket socket, EndPoint asked, MemoryAccountant? memory, bool takesTurns) : IConnectionListener
    {
        // Of this listener alone: other members, and health checks at the metrics URL, do not wait behind a storm of clients.
        private readonly SlowLane _accepts = new(), _openings = new(), _ends = new();

        // The address as it was asked for: the socket of 0.0.0.0 calls itself [::].
        public EndPoint EndPoint { get; } = (asked, socket.LocalEndPoint) is (IPEndPoint wanted, IPEndPoint bound)
            ? new IPEndPoint(wanted.Address, bound.Port)
            : socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                await _accepts;
                Socket? accepted = null;
                try
                {
                    accepted = await socket.AcceptAsync(cancellationToken);
                    return new SocketConnection(accepted, _openings, _ends, memory) { TakesTurns = takesTurns };
                }
                catch (SocketException)
                {
                    accepted?.Dispose(); // The client has left while it waited, or the listener is being closed.
                }
                catch (ObjectDisposedException)
                {
                    return null;
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            socket.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
