namespace Etcd.Foundation.Threading;

/// <summary>Lets requests that need much memory run as long as their bytes fit into a limit. The others wait in the order in which they came;
/// small requests do not enter and pass them. Thread-safe.</summary>
/// <param name="maxBytes">Of all requests that run. One that is larger goes alone.</param>
/// <param name="smallBytes">Requests up to this size are small.</param>
public sealed class MemoryLine(long maxBytes, int smallBytes = MemoryLine.SmallBytes)
{
    public const int SmallBytes = 64 * 1024;

    private readonly Lock _lock = new();
    private readonly LinkedList<Waiting> _line = new();
    private long _bytes;
    private int _moves;

    /// <summary>Requests that wait.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _line.Count;
        }
    }

    /// <summary>Changes whenever a request that has waited gets its turn.</summary>
    internal int Moves => Volatile.Read(ref _moves);

    public static bool IsLarge(long requestBytes) => requestBytes > SmallBytes;

    /// <summary>Waits for the request's turn. <see cref="Leave"/> must follow, unless this throws.</summary>
    /// <exception cref="OperationCanceledException">The caller does not want to wait any longer.</exception>
    public async ValueTask EnterAsync(long requestBytes, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiting> place;
        lock (_lock)
        {
            if (TryEnter(requestBytes))
                return;
            place = _line.AddLast(new Waiting(requestBytes));
        }
        await using CancellationTokenRegistration giveUp = cancellationToken.UnsafeRegister((_, token) => GiveUp(place, token), null);
        await place.Value.Turn.Task;
    }

    /// <summary>As <see cref="EnterAsync"/>, for a request of any size.</summary>
    public async ValueTask<MemoryTurn> TakeTurnAsync(long requestBytes, CancellationToken cancellationToken)
    {
        if (requestBytes <= smallBytes)
            return MemoryTurn.None;
        await EnterAsync(requestBytes, cancellationToken);
        return new MemoryTurn(this, requestBytes);
    }

    /// <returns>Null if the request would have to wait.</returns>
    public MemoryTurn? TryTakeTurn(long requestBytes)
    {
        lock (_lock)
            return TryEnter(requestBytes) ? new MemoryTurn(this, requestBytes) : null;
    }

    public void Leave(long requestBytes)
    {
        lock (_lock)
        {
            _bytes -= requestBytes;
            LetIn();
        }
    }

    private bool TryEnter(long requestBytes)
    {
        if (_line.Count > 0 || !HasRoomFor(requestBytes))
            return false;
        _bytes += requestBytes;
        return true;
    }

    private bool HasRoomFor(long requestBytes) => _bytes == 0 || _bytes + requestBytes <= maxBytes;

    private void LetIn()
    {
        while (_line.First is { } first && HasRoomFor(first.Value.Bytes))
        {
            _line.RemoveFirst();
            _moves++;
            _bytes += first.Value.Bytes;
            first.Value.Turn.SetResult();
        }
    }

    private void GiveUp(LinkedListNode<Waiting> place, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (place.List is null)
                return; // Its turn has come.
            _line.Remove(place);
            place.Value.Turn.SetCanceled(cancellationToken);
            LetIn(); // The next one may be smaller.
        }
    }

    private sealed record Waiting(long Bytes)
    {
        public TaskCompletionSource Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
