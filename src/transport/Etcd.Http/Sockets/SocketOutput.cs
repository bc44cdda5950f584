using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Etcd.Networking.Polling;

namespace Etcd.Http.Sockets;

/// <summary>Sends what is flushed to a pipe. A flush waits while the client leaves too much unread.</summary>
internal sealed class SocketOutput
{
    /// <summary>Bytes wait here only when the kernel's own buffer is full.</summary>
    private const int MaxUnsentBytes = 4 * 1024;

    /// <summary>Then others get the thread. The kernel takes megabytes from each of thousands of writers without making one wait.</summary>
    private const int TurnBytes = 64 * 1024;

    private readonly Pipe _pipe;
    private readonly Task _sending;

    /// <param name="ended">Called when everything is sent, or nothing more can be.</param>
    /// <param name="takesTurns">See <see cref="KestrelHost.WritersTakeTurns"/>.</param>
    public SocketOutput(ConnectedSocket socket, MemoryPool<byte> memory, Action ended, bool takesTurns)
    {
        _pipe = new Pipe(new PipeOptions(memory, PipeScheduler.Inline, PipeScheduler.ThreadPool, MaxUnsentBytes, MaxUnsentBytes / 2, useSynchronizationContext: false));
        _sending = SendAsync(socket, ended, takesTurns);
    }

    public PipeWriter Writer => _pipe.Writer;

    /// <summary>Waits until the rest is sent, or the socket is closed.</summary>
    public Task CompleteAsync()
    {
        Writer.Complete();
        return _sending;
    }

    private async Task SendAsync(ConnectedSocket socket, Action ended, bool takesTurns)
    {
        try
        {
            ReadResult read;
            long bytesInTurn = 0;
            do
            {
                read = await _pipe.Reader.ReadAsync();
                await (read.Buffer.IsSingleSegment ? socket.SendAsync(read.Buffer.First) : socket.SendAsync(PiecesOf(read.Buffer)));
                if (takesTurns && (bytesInTurn += read.Buffer.Length) > TurnBytes)
                {
                    bytesInTurn = 0;
                    await Task.Yield();
                }
                _pipe.Reader.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // The writer learns it from its next flush.
        }
        finally
        {
            await _pipe.Reader.CompleteAsync();
            ended();
        }
    }

    private static List<ArraySegment<byte>> PiecesOf(ReadOnlySequence<byte> bytes)
    {
        List<ArraySegment<byte>> pieces = [];
        foreach (ReadOnlyMemory<byte> piece in bytes)
            pieces.Add(MemoryMarshal.TryGetArray(piece, out ArraySegment<byte> array) ? array : piece.ToArray());
        return pieces;
    }
}
