using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Tests.Threading;

public sealed class FairTurnsTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Take_OneUserHasManyWaiting_AnotherWaitsForOneOfThem()
    {
        var turns = new FairTurns();
        await turns.TakeAsync("ann", Token);
        Task[] floods = [turns.TakeAsync("ann", Token), turns.TakeAsync("ann", Token)];
        Task other = turns.TakeAsync("bob", Token);

        turns.Release();
        await floods[0];
        turns.Release();
        await other;

        Assert.False(floods[1].IsCompleted);
        Assert.True(turns.IsContested);
    }

    [Fact]
    public async Task Take_CancelledWhileItWaits_GetsNoTurn()
    {
        var turns = new FairTurns();
        using var leaving = new CancellationTokenSource();
        await turns.TakeAsync("ann", Token);
        Task waiting = turns.TakeAsync("bob", leaving.Token);

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        turns.Release();

        Assert.True(turns.TakeAsync("cy", Token).IsCompletedSuccessfully);
    }
}
