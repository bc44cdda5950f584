using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Threading;
using Etcd.Http.Blocks;
using Etcd.Networking.Polling;
using Etcd.Networking.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Http.Sockets;

/// <summary>An accepted socket as two pipes (docs/adr/0028).</summary>
/// <remarks>Bytes are processed by the thread that receives them, and sent by the thread that flushes them. So a block is in use for one
/// short turn, however many connections have something to say at once.</remarks>
internal sealed class SocketConnection : ConnectionContext, IDuplexPipe, IMemoryPoolFeature
{
    /// <summary>Read from a connection before anybody asks for it: what an HTTP/1.1 request costs while it waits for its turn.</summary>
    private const int ReadAheadBytes = 32 * 1024;

    /// <summary>So much is read from a connection that holds nothing even while the backlog is full.</summary>
    private const int SmallRequestBytes = 2048;

    /// <summary>The handshake, the greeting and the first request.</summary>
    private const int OpeningReads = 3;

    /// <summary>Kestrel's, those of TLS and ours.</summary>
    private const int UsualFeatures = 11;

    private static readonly ReaderScheduler s_readers = new();

    private static long s_count;

    private readonly ConnectedSocket _socket;
    private readonly ConnectionMemory _memory;
    private readonly Pipe _input;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _receiving;
    private SocketOutput? _output;
    private volatile ConnectionAbortedException? _abortReason;

    /// <param name="openings">Opening or ending a connection takes as long as dozens of requests, and clients often come and leave together.</param>
    /// <param name="accountant">Null for no limit.</param>
    public SocketConnection(Socket socket, SlowLane openings, SlowLane ends, MemoryAccountant? accountant)
    {
        (LocalEndPoint, RemoteEndPoint) = (HostAddresses.Plain(socket.LocalEndPoint), HostAddresses.Plain(socket.RemoteEndPoint));
        if (LocalEndPoint is IPEndPoint)
            socket.NoDelay = true;
        if (LocalEndPoint is IPEndPoint && accountant is not null)
            UnsentBytes.Limit(socket);
        _socket = ConnectedSocket.Open(socket);
        _memory = new ConnectionMemory(accountant, () => Abort(new ConnectionAbortedException("the connection holds too much memory")));
        _input = new Pipe(new PipeOptions(_memory, s_readers, PipeScheduler.ThreadPool, ReadAheadBytes, ReadAheadBytes / 2, useSynchronizationContext: false));
        Transport = this;
        ConnectionClosed = _closed.Token;
        Features.Set(_socket);
        Features.Set<IMemoryPoolFeature>(this);
        _receiving = ReceiveAsync(openings, ends);
    }

    private Socket Socket => _socket.Socket;

    public MemoryPool<byte> MemoryPool => _memory;

    public PipeReader Input => _input.Reader;

    /// <summary>Made at its first use: HTTP/2 in clear text sends on the socket itself.</summary>
    public PipeWriter Output => (_output ??= new SocketOutput(_socket, _memory, Close, TakesTurns)).Writer;

    /// <inheritdoc cref="KestrelHost.WritersTakeTurns"/>
    public bool TakesTurns { get; init; } = true;

    public override IDuplexPipe Transport { get; set; }

    public override string ConnectionId { get; set; } = Interlocked.Increment(ref s_count).ToString(CultureInfo.InvariantCulture);

    public override IFeatureCollection Features { get; } = new FeatureCollection(UsualFeatures);

    public override IDictionary<object, object?> Items { get => field ??= new ConnectionItems(); set; }

    /// <param name="abortReason">Kestrel gives none when the client has ended its side.</param>
    public override void Abort(ConnectionAbortedException? abortReason)
    {
        _abortReason ??= abortReason;
        if (abortReason is not null)
            Socket.Close(timeout: 0); // A reset, so that the client does not take half an answer for a whole one.
        Close();
    }

    /// <summary>Sends what was written, then closes the socket.</summary>
    public override async ValueTask DisposeAsync()
    {
        await _input.Reader.CompleteAsync();
        if (_output is not null)
            await _output.CompleteAsync();
        Close();
        await _receiving;
        _closed.Dispose();
        _memory.Dispose();
        await base.DisposeAsync();
    }

    private async Task ReceiveAsync(SlowLane openings, SlowLane ends)
    {
        Exception? problem = null;
        try
        {
            SocketError error;
            for (long reads = 0; (error = await _socket.WaitForBytesAsync()) == SocketError.Success; reads++)
            {
                if (reads < OpeningReads)
                {
                    await openings;
                    await Task.Yield(); // A lane is one thread, and handshakes need all cores.
                }
                if (_memory.MustWait || (_memory.IsFull && Socket.Available > SmallRequestBytes))
                    await _memory.WaitForRoomAsync();
                if (!TryReceive(out error) || (await ReaderScheduler.HandOverAsync(_input.Writer)).IsCompleted)
                    break;
            }
            if (error != SocketError.Success)
                problem = new ConnectionResetException($"the connection has ended: {error}");
            if (error != SocketError.OperationAborted)
                await ends;
        }
        catch (ObjectDisposedException)
        {
            problem = new ConnectionAbortedException();
        }
        catch (Exception other)
        {
            problem = other;
        }
        problem = _abortReason ?? problem;
        if (problem is not null)
            await _closed.CancelAsync(); // First, or Kestrel logs the failed read as a fault of the handler.
        await _input.Writer.CompleteAsync(problem);
        await _closed.CancelAsync();
    }

    /// <returns>False at the end of the client's bytes, and after an error.</returns>
    private bool TryReceive(out SocketError error)
    {
        // Not into the pipe, which would keep its block also if nothing comes.
        using Block block = Block.Rent();
        int count = Socket.Receive(block.Bytes.AsSpan(), SocketFlags.None, out error);
        if (count > 0)
            _input.Writer.Write(block.Bytes.AsSpan(0, count));
        return count > 0 || error == SocketError.WouldBlock;
    }

    /// <summary>Callable from any thread, and more than once.</summary>
    private void Close()
    {
        try
        {
            // Without it, closing a socket on which somebody waits resets the connection.
            if (!Socket.SafeHandle.IsClosed)
                Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // The client or another thread was faster.
        }
        _socket.Dispose();
        _input.Writer.CancelPendingFlush();
    }
}
