using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Memory;

/// <summary>Where requests wait for <see cref="MemoryUse.Work"/>. Thread-safe.</summary>
/// <remarks>Requests that hold some already go first, and the first one may exceed the capacity when nobody else runs. So waiting again
/// cannot deadlock. The others go smallest first, or else their users take turns.</remarks>
public sealed class WorkQueue
{
    private readonly MemoryAccountant _accountant;
    private readonly Func<long> _capacity;
    private readonly bool _isSmallestFirst;
    private readonly Lock _lock = new();
    private readonly FairQueue<Waiter> _holders = new(), _newcomers = new();
    // The waiters that may be rejected. Each is also in one of the queues above.
    private readonly FairQueue<Waiter> _limited = new();
    private long _bytes, _bytesOfWaiters;

    internal WorkQueue(MemoryAccountant accountant, Func<long> capacity, bool isSmallestFirst) =>
        (_accountant, _capacity, _isSmallestFirst) = (accountant, capacity, isSmallestFirst);

    /// <summary>Requests that wait.</summary>
    public int Count => _holders.Count + _newcomers.Count;

    /// <param name="heldBytes">What the request has from this queue already.</param>
    /// <param name="mostWaiting">If more wait, the user with most waiters is rejected. Null for a request that is never rejected.</param>
    /// <returns>False if the request is rejected, at once or while it waits.</returns>
    internal async ValueTask<bool> TakeAsync(long bytes, long heldBytes, string user, long? mostWaiting, CancellationToken cancellationToken)
    {
        Waiter waiter;
        lock (_lock)
        {
            if (Count == 0 && Fits(bytes, heldBytes))
            {
                Add(bytes);
                return true;
            }
            if (Count > mostWaiting && !TryMakeRoom(user, mostWaiting.Value))
                return false;
            waiter = new Waiter(bytes, heldBytes);
            waiter.Place = heldBytes > 0 ? _holders.Enqueue(user: "", waiter)
                : _isSmallestFirst ? _newcomers.Enqueue(user: "", waiter, rank: bytes)
                : _newcomers.Enqueue(user, waiter);
            waiter.LimitedPlace = mostWaiting is null ? null : _limited.Enqueue(user, waiter);
            _bytesOfWaiters += heldBytes;
            LetIn();
        }
        await using CancellationTokenRegistration giveUp = cancellationToken.UnsafeRegister((_, token) => GiveUp(waiter, token), null);
        return await waiter.Turn.Task;
    }

    internal void Return(long bytes)
    {
        lock (_lock)
        {
            Add(-bytes);
            Invariant.Holds(_bytes >= _bytesOfWaiters, $"{_bytes} bytes are in use, and waiters hold {_bytesOfWaiters}");
            LetIn();
        }
    }

    internal void LetIn()
    {
        lock (_lock)
        {
            while ((_holders.First ?? _newcomers.First)?.Item is { } first && Fits(first.Bytes, _bytesOfWaiters))
            {
                Forget(QueueOf(first).Dequeue());
                Add(first.Bytes);
                first.Turn.SetResult(true);
            }
        }
    }

    private bool Fits(long bytes, long bytesOfWaiters) => _bytes == bytesOfWaiters || _bytes + bytes <= _capacity();

    private void Add(long bytes)
    {
        _bytes += bytes;
        _accountant.Charge(MemoryUse.Work, bytes);
    }

    private FairQueue<Waiter> QueueOf(Waiter waiter) => waiter.HeldBytes > 0 ? _holders : _newcomers;

    private bool TryMakeRoom(string user, long mostWaiting)
    {
        if (_newcomers.DisplacedBy(user) is null)
            return false;
        // Another user has filled the queue. Those of its requests that cannot be rejected do not count against this user.
        if (_limited.Count <= mostWaiting)
            return true;
        if (_limited.DisplacedBy(user)?.Item is not { } loser)
            return false;
        TryRemove(loser);
        loser.Turn.SetResult(false);
        return true;
    }

    private bool TryRemove(Waiter waiter)
    {
        if (!QueueOf(waiter).Remove(waiter.Place!))
            return false;
        Forget(waiter);
        return true;
    }

    private void Forget(Waiter waiter)
    {
        if (waiter.LimitedPlace is { } place)
            _limited.Remove(place);
        _bytesOfWaiters -= waiter.HeldBytes;
    }

    private void GiveUp(Waiter waiter, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (!TryRemove(waiter))
                return; // Its turn has come, or it was rejected.
            waiter.Turn.SetCanceled(cancellationToken);
            LetIn(); // The next one may be smaller.
        }
    }

    private sealed class Waiter(long bytes, long heldBytes)
    {
        public long Bytes => bytes;

        public long HeldBytes => heldBytes;

        public TaskCompletionSource<bool> Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public FairQueue<Waiter>.Place? Place { get; set; }

        public FairQueue<Waiter>.Place? LimitedPlace { get; set; }
    }
}
