using System.Buffers;
using System.Net.Sockets;
using Etcd.Networking.Dialling;

namespace Etcd.Proxy.Gateway;

/// <summary>Two connections, each of which gets the bytes that arrive on the other.</summary>
internal static class SocketPair
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>Silence after which the kernel asks whether the other side is still there, and pause between two such questions; as in Go.</summary>
    private const int KeepAliveSeconds = 15;

    /// <summary>Runs until both sides have stopped sending. A side that has stopped may still receive.</summary>
    /// <exception cref="SocketException">One side broke off. The caller ends the other by disposing it.</exception>
    public static async Task RunAsync(Socket left, Socket right, CancellationToken cancellationToken)
    {
        Prepare(left);
        Prepare(right);
        using var broken = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] ways = [PassAsync(left, right, broken.Token), PassAsync(right, left, broken.Token)];
        Task first = await Task.WhenAny(ways);
        if (!first.IsCompletedSuccessfully)
            await broken.CancelAsync();
        await Task.WhenAll(ways);
    }

    private static void Prepare(Socket socket)
    {
        socket.NoDelay = true;
        Dialer.KeepAlive(socket, KeepAliveSeconds);
    }

    private static async Task PassAsync(Socket from, Socket to, CancellationToken cancellationToken)
    {
        while (true)
        {
            // Most connections are idle most of the time, and idle ones hold no buffer.
            await from.ReceiveAsync(Memory<byte>.Empty, cancellationToken);
            byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
            try
            {
                int length;
                do
                {
                    length = await from.ReceiveAsync(buffer, cancellationToken);
                    if (length == 0)
                    {
                        to.Shutdown(SocketShutdown.Send);
                        return;
                    }
                    for (int sent = 0; sent < length;)
                        sent += await to.SendAsync(buffer.AsMemory(sent, length - sent), cancellationToken);
                }
                while (from.Available > 0);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }
}
