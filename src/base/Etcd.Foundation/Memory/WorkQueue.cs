namespace Etcd.Foundation.Memory;

/// <summary>Where requests wait for <see cref="MemoryUse.Work"/>. Thread-safe.</summary>
/// <remarks>Requests that hold some already go first, and the first one may exceed the capacity when nobody else runs. So waiting again
/// cannot deadlock.</remarks>
public sealed class WorkQueue
{
    private readonly MemoryAccountant _accountant;
    private readonly Func<long> _capacity;
    private readonly bool _isSmallestFirst;
    private readonly Lock _lock = new();
    private readonly LinkedList<Waiter> _waiters = new();
    private long _bytes, _bytesOfWaiters;

    internal WorkQueue(MemoryAccountant accountant, Func<long> capacity, bool isSmallestFirst) =>
        (_accountant, _capacity, _isSmallestFirst) = (accountant, capacity, isSmallestFirst);

    /// <summary>Requests that wait.</summary>
    public int Count => _waiters.Count;

    /// <param name="heldBytes">What the request has from this queue already.</param>
    internal async ValueTask TakeAsync(long bytes, long heldBytes, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> place;
        lock (_lock)
        {
            if (_waiters.Count == 0 && Fits(bytes, heldBytes))
            {
                Add(bytes);
                return;
            }
            var waiter = new Waiter(bytes, heldBytes, Rank: heldBytes > 0 ? 0 : _isSmallestFirst ? bytes : 1);
            LinkedListNode<Waiter>? before = _waiters.Last;
            while (before?.Value.Rank > waiter.Rank)
                before = before.Previous;
            place = before is null ? _waiters.AddFirst(waiter) : _waiters.AddAfter(before, waiter);
            _bytesOfWaiters += heldBytes;
            LetIn();
        }
        await using CancellationTokenRegistration giveUp = cancellationToken.UnsafeRegister((_, token) => GiveUp(place, token), null);
        await place.Value.Turn.Task;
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
            while (_waiters.First is { } first && Fits(first.Value.Bytes, _bytesOfWaiters))
            {
                Remove(first);
                Add(first.Value.Bytes);
                first.Value.Turn.SetResult();
            }
        }
    }

    private bool Fits(long bytes, long bytesOfWaiters) => _bytes == bytesOfWaiters || _bytes + bytes <= _capacity();

    private void Add(long bytes)
    {
        _bytes += bytes;
        _accountant.Charge(MemoryUse.Work, bytes);
    }

    private void Remove(LinkedListNode<Waiter> place)
    {
        _waiters.Remove(place);
        _bytesOfWaiters -= place.Value.HeldBytes;
    }

    private void GiveUp(LinkedListNode<Waiter> place, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (place.List is null)
                return; // Its turn has come.
            Remove(place);
            place.Value.Turn.SetCanceled(cancellationToken);
            LetIn(); // The next one may be smaller.
        }
    }

    private sealed record Waiter(long Bytes, long HeldBytes, long Rank)
    {
        public TaskCompletionSource Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
