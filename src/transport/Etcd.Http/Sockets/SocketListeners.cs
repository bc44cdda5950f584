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
    private readonly List<Listener> _listeners = [];

    /// <summary>Closes a listener once it has accepted the connections that wait. The kernel would reset them, and their clients could not
    /// know whether a request was read.</summary>
    /// <param name="index">In the order in which they were bound.</param>
    public Task CloseAsync(int index) => _listeners[index].CloseAsync();

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            Socket socket = sockets.Take(endpoint);
            socket.Listen(int.MaxValue); // The kernel lowers it to net.core.somaxconn, which Go asks for, too.
            _listeners.Add(new Listener(socket, endpoint, memory, takesTurns));
            return ValueTask.FromResult<IConnectionListener>(_listeners[^1]);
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
        private readonly CancellationTokenSource _closing = new();
        private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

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
                    bool isClosing = _closing.IsCancellationRequested;
                    if (isClosing && !socket.Poll(TimeSpan.Zero, SelectMode.SelectRead))
                    {
                        await DisposeAsync();
                        return null;
                    }
                    accepted = await socket.AcceptAsync(isClosing ? cancellationToken : _closing.Token);
                    return new SocketConnection(accepted, _openings, _ends, memory) { TakesTurns = takesTurns };
                }
                catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
                {
                    // Closing has begun.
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

        public Task CloseAsync() => Task.WhenAll(_closing.CancelAsync(), _closed.Task);

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            socket.Dispose();
            _closed.TrySetResult();
            return ValueTask.CompletedTask;
        }
    }
}
