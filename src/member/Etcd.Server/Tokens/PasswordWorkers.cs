using System.Collections.Concurrent;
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

    private readonly BlockingCollection<Action> _waiting = new(MaxWaiting);
    private int _hasThreads;

    /// <exception cref="EtcdException">Too many wait already.</exception>
    /// <exception cref="OperationCanceledException">The caller left; work that has not begun is dropped.</exception>
    public Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        StartThreads();
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!TryAdd(Work))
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

    public void Dispose() => _waiting.CompleteAdding();

    /// <summary>At the first password: a member that the simulator kills would leave its threads behind.</summary>
    private void StartThreads()
    {
        if (Interlocked.Exchange(ref _hasThreads, 1) == 1)
            return;
        for (int i = 0; i < WorkerCount.ForThisMachine; i++)
            new Thread(Run) { Name = $"etcd-login-{i}", IsBackground = true }.Start();
    }

    private bool TryAdd(Action work)
    {
        try
        {
            return _waiting.TryAdd(work);
        }
        catch (InvalidOperationException)
        {
            return false; // The member stops.
        }
    }

    private void Run()
    {
        foreach (Action work in _waiting.GetConsumingEnumerable())
            work();
    }
}
