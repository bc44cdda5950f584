namespace Etcd.Http.Blocks;

/// <summary>Counts what one connection holds of requests that nobody has taken and of answers that its client has not read. Thread-safe.</summary>
/// <param name="budget">Null if the connection has no limit.</param>
internal sealed class ConnectionMemory(BufferBudget? budget) : BlockPool
{
    // So far below zero that what is given back or taken after the end never looks like a count.
    private const long Ended = long.MinValue / 2;

    private const int MillisecondsBetweenLooks = 10;

    private long _bytes;

    public long Bytes => Math.Max(Volatile.Read(ref _bytes), 0);

    /// <summary>When its memory last grew or shrank, as <see cref="Environment.TickCount64"/>.</summary>
    public long ChangedAt { get; private set; }

    /// <summary>The budget has chosen it to end. Its work must not wait any more, so that its memory comes back.</summary>
    public bool IsCutOff { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Connections that were cut off have not given their memory back yet. One that holds nothing may always read.</summary>
    public bool MustWait => Bytes > 0 && budget!.CheckExceeded();

    /// <summary>Before an answer of several blocks is made: thousands of them would be there before the first connection is cut off.</summary>
    public async ValueTask WaitForRoomAsync()
    {
        while (budget is not null && !IsCutOff && budget.CheckExceeded())
            await Task.Delay(MillisecondsBetweenLooks);
    }

    public override Block RentBlock() => Count(Block.Rent());

    /// <summary>Counts a block until its release.</summary>
    public Block Count(Block block)
    {
        if (budget is null)
            return block;
        block.Holder = this;
        Add(block.Bytes.Length);
        return block;
    }

    /// <param name="bytes">Negative for memory that is given back.</param>
    public void Add(long bytes)
    {
        if (budget is null || Interlocked.Add(ref _bytes, bytes) < Ended / 2)
            return;
        ChangedAt = Environment.TickCount64;
        budget.Add(bytes);
    }

    /// <summary>Whatever it still holds is garbage.</summary>
    protected override void Dispose(bool disposing)
    {
        if (budget is not null && Interlocked.Exchange(ref _bytes, Ended) is > Ended / 2 and var held)
            budget.Remove(this, held);
        base.Dispose(disposing);
    }
}
