namespace Etcd.Grpc.Client;

/// <summary>The wait for a server's first bytes. The connection's reader ends it, and the writer of the client's preface waits.</summary>
/// <remarks>The HTTP stack counts that write as connecting, and drops the cause of a read that fails between it and the first
/// request.</remarks>
internal sealed class ServerPreface
{
    private readonly TaskCompletionSource _firstRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasArrived;

    public bool HasArrived => _hasArrived;

    /// <summary>The first read has ended: with the preface, or with the end of the connection.</summary>
    public void EndWait(bool hasArrived)
    {
        _hasArrived = hasArrived;
        _firstRead.TrySetResult();
    }

    /// <returns><see cref="HasArrived"/>. A timeout or a cancellation does not throw.</returns>
    public async Task<bool> WaitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        await _firstRead.Task.WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _hasArrived;
    }
}
