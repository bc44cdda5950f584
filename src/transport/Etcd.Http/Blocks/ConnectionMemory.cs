using Etcd.Foundation.Memory;

namespace Etcd.Http.Blocks;

/// <summary>Counts one connection's backlog: requests that nobody has taken, and responses that its client has not read. Thread-safe.</summary>
/// <param name="accountant">Null if the connection has no limit.</param>
/// <param name="evict">Ends the connection.</param>
internal sealed class ConnectionMemory(MemoryAccountant? accountant = null, Action? evict = null) : BlockPool
{
    private readonly MemoryHolder? _holder = accountant is null ? null : new MemoryHolder(accountant, evict!);

    /// <inheritdoc cref="MemoryAccountant.HasBacklogRoom"/>
    public bool HasRoom => accountant?.HasBacklogRoom != false;

    /// <summary>Connections that were evicted have not given their memory back yet.</summary>
    public bool IsFull => _holder is { IsBacklogFull: true };

    /// <summary>The same, for a connection that holds something.</summary>
    public bool MustWait => _holder is { Bytes: > 0, IsBacklogFull: true };

    /// <summary>Before several blocks are read or made: thousands of them would be there before the first eviction.</summary>
    public ValueTask WaitForRoomAsync() => _holder?.WaitForRoomAsync() ?? default;

    /// <inheritdoc cref="MemoryHolder.IsForMonitoring"/>
    public void MarkAsMonitoring() => _holder?.IsForMonitoring = true;

    public override Block RentBlock() => Count(Block.Rent());

    /// <summary>Counts a block until its release.</summary>
    public Block Count(Block block)
    {
        block.Holder = this;
        Add(block.Bytes.Length);
        return block;
    }

    /// <param name="bytes">Negative for memory that is given back.</param>
    public void Add(long bytes) => _holder?.Add(bytes);

    protected override void Dispose(bool disposing)
    {
        _holder?.Dispose();
        base.Dispose(disposing);
    }
}
