using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Etcd.Http.Sockets;

/// <summary>Waits until a socket has something to read, without a buffer and without an exception for a client that has left.</summary>
internal sealed class Arrival() : SocketAsyncEventArgs(unsafeSuppressExecutionContextFlow: true), IValueTaskSource<SocketError>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<SocketError> _wait;

    /// <summary>Also bytes that are there already wait for their turn in the pool: a client that never pauses must not keep a thread.</summary>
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

    void IValueTaskSource<SocketError>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);

    protected override void OnCompleted(SocketAsyncEventArgs e) => _wait.SetResult(SocketError);
}
