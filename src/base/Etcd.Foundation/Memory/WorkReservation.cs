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

    /// <summary>Waits for more memory.</summary>
    /// <param name="isLarge">Takes the large queue whatever the size.</param>
    public async ValueTask GrowAsync(long bytes, bool isLarge, CancellationToken cancellationToken)
    {
        // From the small queue to the large one and never back, or each could wait for the other.
        if (isLarge || _largeBytes > 0 || _smallBytes + bytes > SmallBytes)
        {
            await accountant.LargeQueue.TakeAsync(bytes, _largeBytes, cancellationToken);
            _largeBytes += bytes;
        }
        else
        {
            await accountant.SmallQueue.TakeAsync(bytes, _smallBytes, cancellationToken);
            _smallBytes += bytes;
        }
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
