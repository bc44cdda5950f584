using Etcd.Http.Blocks;

namespace Etcd.Http.Tests.Blocks;

public sealed class BlockPoolTests
{
    [Fact]
    public void Block_ReleasedTwice_NeverHasTwoOwners()
    {
        using var pool = new BlockPool();
        var first = (Block)pool.Rent();
        first.Release();
        ((IDisposable)first).Dispose(); // A bug of its owner, but not one that may reach the next.
        // More than the pool keeps: it is among them, unless another test has it.
        Block[] next = [.. Enumerable.Range(0, 2000).Select(_ => (Block)pool.Rent(100))];
        Assert.Equal(next.Length, next.Distinct().Count());
        Assert.All(next, static block => Assert.Equal((true, 0, Block.Capacity), (block.IsInUse, block.Length, block.FreeBytes)));
        Array.ForEach(next, static block => block.Release());
    }

    [Fact]
    public void Rent_MoreThanABlock_IsRefused()
    {
        using var pool = new BlockPool();
        Assert.Throws<ArgumentOutOfRangeException>(() => pool.Rent(pool.MaxBufferSize + 1));
    }
}
