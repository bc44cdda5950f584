namespace Etcd.Foundation.Threading;

/// <summary>An asynchronous lock at which users take turns. Thread-safe.</summary>
public sealed class FairTurns
{
    private readonly Lock _lock = new();
    private readonly FairQueue<TaskCompletionSource> _waiting = new();
    private bool _isTaken;

    /// <summary>Whether somebody waits for it.</summary>
    public bool IsContested => _waiting.Count > 0;

    /// <summary>Unless it throws, the caller must call <see cref="Release"/>.</summary>
    /// <param name="user">Empty for work without a user.</param>
    public async Task TakeAsync(string user, CancellationToken cancellationToken)
    {
        FairQueue<TaskCompletionSource>.Place place;
        lock (_lock)
        {
            if (!_isTaken)
            {
                _isTaken = true;
                return;
            }
            place = _waiting.Enqueue(user, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }
        await using CancellationTokenRegistration leaving = cancellationToken.Register(() =>
        {
            lock (_lock)
            {
                if (_waiting.Remove(place))
                    place.Item.SetCanceled(cancellationToken);
            }
        });
        await place.Item.Task;
    }

    public void Release()
    {
        lock (_lock)
        {
            _isTaken = _waiting.Count > 0;
            if (_isTaken)
                _waiting.Dequeue().SetResult();
        }
    }
}
