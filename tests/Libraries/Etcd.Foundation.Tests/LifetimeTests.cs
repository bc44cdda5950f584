using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Tests;

public sealed class LifetimeTests
{
    private readonly List<string> _events = [];

    [Fact]
    public async Task Parts_StopInReverseOrder_EachAfterTheLastHasEnded()
    {
        var lifetime = new Lifetime();
        var slow = new TaskCompletionSource();
        lifetime.OnStop(() => _events.Add("first"));
        Lifetime nested = lifetime.Nest();
        lifetime.Run("job", async stopping =>
        {
            await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await slow.Task;
            _events.Add("job");
        });
        nested.OnStop(() => _events.Add("nested"));
        lifetime.OnStop(() => _events.Add("last"));

        Task stop = lifetime.DisposeAsync().AsTask(), again = lifetime.DisposeAsync().AsTask();

        Assert.Equal(["last"], _events);
        Assert.False(again.IsCompleted);
        slow.SetResult();
        await Task.WhenAll(stop, again);
        Assert.Equal(["last", "job", "nested", "first"], _events);
    }

    [Fact]
    public async Task Stop_OfOnePartFails_TheEarlierOnesStillStop()
    {
        var lifetime = new Lifetime();
        lifetime.OnStop(() => _events.Add("first"));
        lifetime.OnStop(static () => throw new IOException("second failure"));
        lifetime.OnStop(static () => throw new IOException("first failure"));

        IOException failure = await Assert.ThrowsAsync<IOException>(() => lifetime.DisposeAsync().AsTask());

        Assert.Equal("first failure", failure.Message);
        Assert.Equal(["first"], _events);
    }
}
