namespace Etcd.Foundation.Memory;

/// <summary>Memory that comes back only when a client sends or reads, or is evicted: a connection's <see cref="MemoryUse.Backlog"/>, or a
/// <see cref="WorkReservation"/> during a transfer. Thread-safe.</summary>
public sealed class MemoryHolder : IDisposable
{
    // So far below zero that what is given back or taken after the end never looks like a count.
    private const long Ended = long.MinValue / 2;

    private readonly MemoryAccountant _accountant;
    private long _bytes;
    private volatile bool _isEvicted;

    /// <param name="evict">Ends the client's connection or call. Called at most once, without a lock, perhaps after the holder's end.</param>
    /// <param name="extraSeconds">So much later it counts as stalled.</param>
    public MemoryHolder(MemoryAccountant accountant, Action evict, long extraSeconds = 0)
    {
        (_accountant, Evict, MovedAt) = (accountant, evict, accountant.Evictor.Now + extraSeconds);
        accountant.Evictor.Add(this);
    }

    /// <summary>Of the backlog.</summary>
    public long Bytes => Math.Max(Volatile.Read(ref _bytes), 0);

    /// <summary>The evictor has chosen it.</summary>
    public bool IsEvicted { get => _isEvicted; internal set => _isEvicted = value; }

    /// <summary>Whether the backlog of all holders is over its limit. Evictions are then under way.</summary>
    public bool IsBacklogFull => _accountant.IsOverLimit(MemoryUse.Backlog);

    /// <summary>It is evicted last, unless it pauses: a failed health check can get a busy member restarted.</summary>
    public bool IsForMonitoring { get; set; }

    internal Action Evict { get; }

    /// <summary>When its memory last grew or shrank, as <see cref="Evictor.Now"/>.</summary>
    internal long MovedAt { get; private set; }

    /// <summary>Of a reservation; null for a connection.</summary>
    internal Func<bool>? KeepsOthersWaiting { get; set; }

    /// <param name="bytes">Negative for memory that is given back.</param>
    public void Add(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) < Ended / 2)
            return;
        MovedAt = _accountant.Evictor.Now;
        _accountant.Charge(MemoryUse.Backlog, bytes);
        if (bytes < 0)
            _accountant.Evictor.Released();
        else if (IsBacklogFull)
            _accountant.Evictor.Wake();
    }

    /// <summary>Waits while the backlog is full, unless this holder is evicted or has ended: then its memory has to come back.</summary>
    public async ValueTask WaitForRoomAsync()
    {
        while (IsBacklogFull)
        {
            Task change = _accountant.Evictor.Change;
            if (IsEvicted || Volatile.Read(ref _bytes) < Ended / 2 || !IsBacklogFull)
                return;
            _accountant.Evictor.Wake();
            await change;
        }
    }

    /// <summary>Whatever it still holds is garbage.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _bytes, Ended) is not (> Ended / 2 and var held))
            return;
        _accountant.Evictor.Remove(this);
        _accountant.Charge(MemoryUse.Backlog, -held);
        _accountant.Evictor.Released();
    }
}
