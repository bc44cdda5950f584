using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Http.Blocks;

/// <summary>Gives the connections' pipes blocks of the common pool.</summary>
/// <remarks>Kestrel's own blocks have 4 KB. A busy connection brings dozens of requests per read and takes answers of megabytes, so
/// larger ones mean fewer system calls, fewer segments and less garbage per send.</remarks>
internal class BlockPool : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    public static BlockPool Instance { get; } = new();

    public override int MaxBufferSize => Block.Capacity;

    /// <param name="minBufferSize">At most <see cref="MaxBufferSize"/>; -1 for any.</param>
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, Block.Capacity);
        return RentBlock();
    }

    public virtual Block RentBlock() => Block.Rent();

    /// <summary>Every part of Kestrel that asks for a pool gets this one.</summary>
    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    protected override void Dispose(bool disposing)
    {
        // Other servers of this process share the blocks.
    }
}
