using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Tokens;

/// <summary>The threads that hash passwords. bcrypt burns a core for some 50 ms on purpose; on threads of their own, any
/// number of log-ins leaves the thread pool to other requests.</summary>
/// <remarks>They have an ordinary share of the processor. With less, a log-in on a saturated machine takes longer than clients wait for it, and
/// which log-ins those are is chance.</remarks>
internal sealed class PasswordWorkers : IDisposable
{
    /// <summary>If more than this many waited, their clients would give up before they are served.</summary>
    private const int MaxWaiting = 1000;

    private readonly FairThreads _threads = new("etcd-login", WorkerCount.ForThisMachine, MaxWaiting);

    /// <param name="user">Whose turn the work takes.</param>
    /// <exception cref="EtcdException">Too many wait, and this user has most of them.</exception>
    /// <exception cref="OperationCanceledException">The caller left; work that has not begun is dropped.</exception>
    public Task<T> RunAsync<T>(string user, Func<T> work, CancellationToken cancellationToken)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_threads.TryAdd(user, Work, displaced: () => answer.SetException(new EtcdException(EtcdError.TooManyRequests))))
            throw new EtcdException(EtcdError.TooManyRequests);
        return answer.Task.WaitAsync(cancellationToken);

        void Work()
        {
            if (cancellationToken.IsCancellationRequested)
                answer.TrySetCanceled(cancellationToken);
            else
                answer.TrySetResult(work());
        }
    }

    public void Dispose() => _threads.Dispose();
}
