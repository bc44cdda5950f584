using System.Net.Sockets;
using Etcd.Foundation.Files;

namespace Etcd.Networking.Polling;

/// <summary>A <see cref="ConnectedSocket"/> as a stream. Cancelling a read or a write closes it.</summary>
/// <remarks>One receive takes all that has arrived, so a reader with a small buffer gets through a burst in one turn.</remarks>
public sealed class ConnectedStream(ConnectedSocket socket) : SequentialStream
{
    private const int BufferBytes = 64 * 1024;

    private readonly byte[] _buffer = new byte[BufferBytes];
    private Memory<byte> _unread;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            for (SocketError error = SocketError.WouldBlock; _unread.IsEmpty && error == SocketError.WouldBlock;)
            {
                using (CloseOn(cancellationToken))
                    error = await socket.WaitForBytesAsync().ConfigureAwait(false);
                if (error == SocketError.Success)
                    _unread = _buffer.AsMemory(0, socket.Socket.Receive(_buffer, SocketFlags.None, out error));
                if (error is not (SocketError.Success or SocketError.WouldBlock))
                    throw new SocketException((int)error);
            }
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            throw Failed("read", failure, cancellationToken);
        }
        int count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            using (CloseOn(cancellationToken))
                await socket.SendAsync(buffer).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            throw Failed("write", failure, cancellationToken);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            socket.Dispose();
        base.Dispose(disposing);
    }

    private static IOException Failed(string verb, Exception cause, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new IOException($"{verb}: {cause.Message}", cause);
    }

    private CancellationTokenRegistration CloseOn(CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister(static connected => ((ConnectedSocket)connected!).Dispose(), socket);
}
