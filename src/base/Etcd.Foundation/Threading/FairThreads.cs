namespace Etcd.Foundation.Threading;

/// <summary>Threads for work that only computes, at which users take turns. They start with the first work. Thread-safe.</summary>
/// <param name="name">Each thread gets this name and a number.</param>
/// <param name="mostWaiting">Beyond this number, the user who has most work waiting loses the newest.</param>
public sealed class FairThreads(string name, int count, int mostWaiting = int.MaxValue) : IDisposable
{
    // It is also the monitor that guards all fields, and on which idle threads wait.
    private readonly FairQueue<(Action Work, Action? Displaced)> _waiting = new();
    private bool _hasThreads, _isDisposed;

    /// <param name="user">Empty for work without a user.</param>
    /// <param name="displaced">Called in place of the work, if that has to make room for another user's.</param>
    /// <returns>False if there is no room for this user, or after <see cref="Dispose"/>.</returns>
    public bool TryAdd(string user, Action work, Action? displaced = null)
    {
        Action? tellLoser = null;
        lock (_waiting)
        {
            if (_isDisposed)
                return false;
            if (_waiting.Count >= mostWaiting)
            {
                if (_waiting.DisplacedBy(user) is not { } loser)
                    return false;
                _waiting.Remove(loser);
                tellLoser = loser.Item.Displaced;
            }
            for (int i = 0; !_hasThreads && i < count; i++)
                new Thread(Run) { Name = $"{name}-{i}", IsBackground = true }.UnsafeStart();
            _hasThreads = true;
            _waiting.Enqueue(user, (work, displaced));
            Monitor.Pulse(_waiting);
        }
        tellLoser?.Invoke();
        return true;
    }

    /// <summary>The threads end when they have done the work that waits.</summary>
    public void Dispose()
    {
        lock (_waiting)
        {
            _isDisposed = true;
            Monitor.PulseAll(_waiting);
        }
    }

    private void Run()
    {
        while (Take() is { } work)
            work();
    }

    private Action? Take()
    {
        lock (_waiting)
        {
            while (_waiting.Count == 0 && !_isDisposed)
                Monitor.Wait(_waiting);
            return _waiting.Count > 0 ? _waiting.Dequeue().Work : null;
        }
    }
}
