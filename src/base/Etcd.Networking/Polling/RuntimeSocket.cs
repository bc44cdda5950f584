using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Etcd.Networking.Polling;

/// <summary>Waits with .NET's own means, on systems without epoll. Everything continues in the thread pool.</summary>
internal sealed class RuntimeSocket(Socket socket) : ConnectedSocket(socket)
{
    /// <summary>For one send. On Windows, .NET passes on any number, and Wine rejects more than 1,024.</summary>
    private const int MostPieces = 64;

    private readonly Arrival _arrival = new();

    public override ValueTask<SocketError> WaitForBytesAsync() => _arrival.WaitAsync(Socket);

    public override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
            bytes = bytes[await Socket.SendAsync(bytes).ConfigureAwait(false)..];
    }

    public override async ValueTask SendAsync(List<ArraySegment<byte>> pieces)
    {
        while (pieces.Count > 0)
            Pieces.Skip(pieces, await Socket.SendAsync(pieces.Count > MostPieces ? pieces[..MostPieces] : pieces).ConfigureAwait(false));
    }

    public override void Dispose()
    {
        Socket.Dispose();
        _arrival.Dispose();
    }

    /// <summary>Waits without a buffer, and without an exception for a sender that has left.</summary>
    private sealed class Arrival()
        : SocketAsyncEventArgs(unsafeSuppressExecutionContextFlow: true), IValueTaskSource<SocketError>, IThreadPoolWorkItem
    {
        private ManualResetValueTaskSourceCore<SocketError> _wait;

        public ValueTask<SocketError> WaitAsync(Socket socket)
        {
            _wait.Reset();
            if (!socket.ReceiveAsync(this))
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            return new ValueTask<SocketError>(this, _wait.Version);
        }

        void IThreadPoolWorkItem.Execute() => _wait.SetResult(SocketError);

        SocketError IValueTaskSource<SocketError>.GetResult(short token) => _wait.GetResult(token);

        ValueTaskSourceStatus IValueTaskSource<SocketError>.GetStatus(short token) => _wait.GetStatus(token);

        void IValueTaskSource<SocketError>.OnCompleted(
            Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _wait.OnCompleted(continuation, state, token, flags);

        protected override void OnCompleted(SocketAsyncEventArgs e) => _wait.SetResult(SocketError);
    }
}
