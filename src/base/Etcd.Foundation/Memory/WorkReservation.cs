namespace Etcd.Foundation.Memory;

/// <summary>What one request holds of <see cref="MemoryUse.Work"/>. For one thread at a time.</summary>
public sealed class WorkReservation(MemoryAccountant accountant)
{
    /// <summary>Reservations up to this size do not wait behind larger ones.</summary>
    public const int SmallBytes = 512 << 10;

    /// <summary>A transfer that keeps others waiting may take a second more for so many bytes.</summary>
    private const int BytesPerSecond = 256 << 10;

    private long _smallBytes, _largeBytes;

    public long Bytes => _smallBytes + _largeBytes;

    /// <summary>Whose turn the request takes in the large queue. Empty without a user.</summary>
    public string User { get; set; } = "";

    /// <summary>Waits for more memory.</summary>
    /// <param name="isLarge">Takes the large queue whatever the size.</param>
    public async ValueTask GrowAsync(long bytes, bool isLarge, CancellationToken cancellationToken)
    {
        // From the small queue to the large one and never back, or each could wait for the other.
        if (isLarge || _largeBytes > 0 || _smallBytes + bytes > SmallBytes)
        {
            await accountant.LargeQueue.TakeAsync(bytes, _largeBytes, User, mostWaiting: null, cancellationToken);
            _largeBytes += bytes;
        }
        else
        {
            await accountant.SmallQueue.TakeAsync(bytes, _smallBytes, User, mostWaiting: null, cancellationToken);
            _smallBytes += bytes;
        }
    }

    /// <summary>Waits in the large queue for the memory of a body that its client has begun to send.</summary>
    /// <returns>False if too many wait, and this user has most of them. That can also happen after a wait.</returns>
    public async ValueTask<bool> TryGrowForBodyAsync(long bytes, CancellationToken cancellationToken)
    {
        // Each that waits may have a window of its request in the backlog, and they may fill a third of it.
        long mostWaiting = accountant.LimitOf(MemoryUse.Backlog) / 3 / accountant.RequestWindowBytes;
        if (!await accountant.LargeQueue.TakeAsync(bytes, _largeBytes, User, mostWaiting, cancellationToken))
        {
            accountant.CountRejection(MemoryUse.Work);
            return false;
        }
        _largeBytes += bytes;
        return true;
    }

    /// <summary>The client sets the pace until the result is disposed of. If it stalls while others wait, it is evicted.</summary>
    /// <param name="transferBytes">What the client has to send or read meanwhile.</param>
    public MemoryHolder WaitForClient(long transferBytes, Action evict) =>
        new(accountant, evict, extraSeconds: transferBytes / BytesPerSecond)
        {
            KeepsOthersWaiting = () =>
                (_smallBytes > 0 && accountant.SmallQueue.Count > 0) || (_largeBytes > 0 && accountant.LargeQueue.Count > 0),
        };

    /// <summary>Gives everything back. It may grow again afterwards.</summary>
    public void Release()
    {
        if (_smallBytes > 0)
            accountant.SmallQueue.Return(_smallBytes);
        if (_largeBytes > 0)
            accountant.LargeQueue.Return(_largeBytes);
        (_smallBytes, _largeBytes) = (0, 0);
    }
}
