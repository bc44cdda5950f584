using System.Net;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using Etcd.Foundation.Platform;

namespace Etcd.Networking.Polling;

/// <summary>Waits on <see cref="SocketThreads"/>. A reader continues on one of them, a writer in the pool.</summary>
internal sealed class PolledSocket : ConnectedSocket
{
    private readonly Lock _lock = new();
    private readonly Waiter _reader = new();
    private readonly long _id;
    private Waiter? _writer;
    private uint _wanted;
    private bool _isClosed;

    public PolledSocket(Socket socket)
        : base(socket) => _id = SocketThreads.Add(this);

    /// <summary>Connects without registering the socket with .NET's own threads, which cannot be undone.</summary>
    public static async ValueTask ConnectAsync(Socket socket, IPEndPoint remote, CancellationToken cancellationToken)
    {
        var polled = new PolledSocket(socket);
        try
        {
            SocketError error = BeginConnect(socket, remote);
            if (error == SocketError.WouldBlock)
            {
                ValueTask<SocketError> connecting = polled.WaitForRoomAsync();
                using (cancellationToken.UnsafeRegister(static waiting => ((PolledSocket)waiting!).EndWaits(), polled))
                    error = await connecting.ConfigureAwait(false);
            }
            cancellationToken.ThrowIfCancellationRequested();
            if (error == SocketError.Success)
                error = (SocketError)(int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            ThrowIfFailed(error);
        }
        finally
        {
            polled.EndWaits();
        }
    }

    public override ValueTask<SocketError> WaitForBytesAsync() => WaitAsync(_reader, Epoll.Readable);

    public override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[Socket.Send(bytes.Span, SocketFlags.None, out SocketError error)..];
            ThrowIfFailed(error == SocketError.WouldBlock ? await WaitForRoomAsync().ConfigureAwait(false) : error);
        }
    }

    public override async ValueTask SendAsync(List<ArraySegment<byte>> pieces)
    {
        while (pieces.Count > 0)
        {
            Pieces.Skip(pieces, Socket.Send(pieces, SocketFlags.None, out SocketError error));
            ThrowIfFailed(error == SocketError.WouldBlock ? await WaitForRoomAsync().ConfigureAwait(false) : error);
        }
    }

    public override void Dispose()
    {
        EndWaits();
        Socket.Dispose();
    }

    /// <summary>The kernel reports an event. Resumes the writer if the event is for it.</summary>
    /// <returns>The reader if the event is for it; the caller runs it.</returns>
    public IThreadPoolWorkItem? TakeReader(uint events)
    {
        uint ready;
        lock (_lock)
        {
            ready = _wanted & events;
            _wanted &= ~ready;
            // Each side finds out for itself what is wrong.
            if (_wanted != 0 && !TryArm())
                (ready, _wanted) = (ready | _wanted, 0);
        }
        if ((ready & Epoll.Writable) != 0)
            _writer!.Resume(SocketError.Success);
        return (ready & Epoll.Readable) != 0 ? _reader : null;
    }

    private static SocketError BeginConnect(Socket socket, IPEndPoint remote)
    {
        try
        {
            socket.Connect(remote);
            return SocketError.Success;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode;
        }
    }

    private static void ThrowIfFailed(SocketError error)
    {
        if (error != SocketError.Success)
            throw new SocketException((int)error);
    }

    private ValueTask<SocketError> WaitForRoomAsync() => WaitAsync(_writer ??= new Waiter(), Epoll.Writable);

    private ValueTask<SocketError> WaitAsync(Waiter waiter, uint direction)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, Socket);
            ValueTask<SocketError> wait = waiter.Begin();
            _wanted |= direction;
            if (TryArm())
                return wait;
            _wanted &= ~direction;
            return new ValueTask<SocketError>(SocketError.NoBufferSpaceAvailable);
        }
    }

    private bool TryArm()
    {
        try
        {
            return SocketThreads.TryArm(this, _wanted, _id);
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    private void EndWaits()
    {
        uint waiting;
        lock (_lock)
            (waiting, _wanted, _isClosed) = (_wanted, 0, true);
        SocketThreads.Remove(_id);
        if ((waiting & Epoll.Readable) != 0)
            _reader.Resume(SocketError.OperationAborted);
        if ((waiting & Epoll.Writable) != 0)
            _writer!.Resume(SocketError.OperationAborted);
    }

    /// <summary>The wait of one direction. Its continuation runs inline.</summary>
    private sealed class Waiter : IValueTaskSource<SocketError>, IThreadPoolWorkItem
    {
        private ManualResetValueTaskSourceCore<SocketError> _wait;
        private SocketError _result;

        public ValueTask<SocketError> Begin()
        {
            _wait.Reset();
            _result = SocketError.Success;
            return new ValueTask<SocketError>(this, _wait.Version);
        }

        /// <summary>Continues in the pool.</summary>
        public void Resume(SocketError result)
        {
            _result = result;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        void IThreadPoolWorkItem.Execute() => _wait.SetResult(_result);

        SocketError IValueTaskSource<SocketError>.GetResult(short token) => _wait.GetResult(token);

        ValueTaskSourceStatus IValueTaskSource<SocketError>.GetStatus(short token) => _wait.GetStatus(token);

        void IValueTaskSource<SocketError>.OnCompleted(
            Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _wait.OnCompleted(continuation, state, token, flags);
    }
}
