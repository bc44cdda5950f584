using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Tests.Threading;

public sealed class PinCountTests
{
    private PinCount _pins = new();

    [Fact]
    public void Unpin_LastOne_IsToldAndNobodyPinsAgain()
    {
        Assert.True(_pins.TryPin());
        Assert.False(_pins.Unpin());
        Assert.False(_pins.IsZero);
        Assert.True(_pins.Unpin());
        Assert.True(_pins.IsZero);
        Assert.False(_pins.TryPin());
    }

    [Fact]
    public void Unpin_ManyReadersWhilePublisherLeaves_IsLastExactlyOnce()
    {
        int lastOnes = 0;
        Parallel.For(0, 100_000, i =>
        {
            if (i == 50_000 ? _pins.Unpin() : _pins.TryPin() && _pins.Unpin())
                Interlocked.Increment(ref lastOnes);
        });
        Assert.Equal(1, lastOnes);
    }
}
