using Etcd.Protocol.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

public sealed class TakenBatchesTests
{
    private const ulong Term = 2;

    private readonly TakenBatches _taken = new(mostKeys: 2);

    [Fact]
    public void Repeat_OfABatchThatWasTaken_IsDropped()
    {
        Assert.True(_taken.TryTake(First(5), Term));
        Assert.False(_taken.TryTake(Repeat(5), Term));
    }

    [Fact]
    public void FirstCopy_LongAfterItsRepeat_IsDropped()
    {
        Assert.True(_taken.TryTake(Repeat(5), Term));
        for (ulong key = 6; key < 20; key++)
            Assert.True(_taken.TryTake(First(key), Term));

        Assert.False(_taken.TryTake(First(5), Term));
        Assert.False(_taken.TryTake(Repeat(5), Term));
    }

    [Fact]
    public void Repeat_OfABatchThatMayHaveBeenForgotten_IsDropped()
    {
        foreach (ulong key in (ulong[])[7, 5, 9, 10])
            Assert.True(_taken.TryTake(First(key), Term));

        Assert.False(_taken.TryTake(Repeat(7), Term));
        Assert.True(_taken.TryTake(Repeat(8), Term));
    }

    [Fact]
    public void Proposal_WithoutAKey_IsTakenEachTime()
    {
        Assert.True(_taken.TryTake(First(0), Term));
        Assert.True(_taken.TryTake(First(0), Term));
    }

    private static Message First(ulong key) => new Message { Type = MessageType.Prop, From = 2 }.WithBatchKey(key);

    private static Message Repeat(ulong key) => ForwardedProposal.Repeat(2, 1, Term, key, [new Entry()]).UnwrapRepeat();
}
