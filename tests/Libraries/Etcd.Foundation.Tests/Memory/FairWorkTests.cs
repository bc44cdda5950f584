using Etcd.Foundation.Memory;

namespace Etcd.Foundation.Tests.Memory;

/// <summary>Each request needs all of the large queue's memory, so they run one by one.</summary>
public sealed class FairWorkTests
{
    private const long Part = 1 << 20, Bytes = 4 * Part;

    /// <summary>A third of the backlog's six parts holds 32 windows of 64 KB, and a body is rejected if more than that wait.</summary>
    private const int MostBodies = 33;

    private readonly MemoryAccountant _memory = new(24 * Part);

    [Theory]
    [InlineData(0, 4)]
    [InlineData(16 << 20, 1)]
    public async Task LargeRequests_TheLogNeedsMoreThanItsFloor_FewerRunAtOnce(long leastLogBytes, int expected)
    {
        var memory = new MemoryAccountant(48 << 20) { LeastLogBytes = leastLogBytes };
        using var end = new CancellationTokenSource();

        Task<bool>[] bodies = [.. Enumerable.Range(0, 6).Select(_ => new WorkReservation(memory).TryGrowForBodyAsync(2 << 20, end.Token).AsTask())];

        Assert.Equal(expected, bodies.Count(static body => body.IsCompleted));
        await end.CancelAsync();
    }

    [Fact]
    public async Task Users_TakeTurns()
    {
        WorkReservation running = await ListAsync("flood");
        Task<WorkReservation>[] flood = [ListAsync("flood"), ListAsync("flood"), ListAsync("flood")];
        Task<WorkReservation> neighbour = ListAsync("neighbour");

        foreach (Task<WorkReservation> next in (Task<WorkReservation>[])[flood[0], neighbour, flood[1], flood[2]])
        {
            running.Release();
            running = await next;
        }
    }

    [Fact]
    public async Task Bodies_BeyondTheLimit_AreRejectedForTheUserWithMost()
    {
        await ListAsync("flood");
        Task<bool>[] flood = [.. Enumerable.Range(0, MostBodies).Select(_ => BodyAsync("flood"))];
        Assert.False(await BodyAsync("flood"));

        Task<bool> neighbour = BodyAsync("neighbour");

        Assert.False(await flood[^1]);
        Assert.False(neighbour.IsCompleted);
        Assert.Equal((MostBodies, 2), (_memory.LargeQueue.Count, _memory.RejectionsOf(MemoryUse.Work)));
    }

    [Fact]
    public async Task Bodies_BesideAnotherUsersLists_WaitUpToTheLimit()
    {
        await ListAsync("flood");
        for (int i = 0; i < 100; i++)
            _ = ListAsync("flood");
        Assert.False(await BodyAsync("flood"));

        for (int i = 0; i < MostBodies; i++)
            Assert.False(BodyAsync("neighbour").IsCompleted);
        Assert.False(await BodyAsync("neighbour"));
    }

    private async Task<WorkReservation> ListAsync(string user)
    {
        var reservation = new WorkReservation(_memory) { User = user };
        await reservation.GrowAsync(Bytes, isLarge: true, CancellationToken.None).AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        return reservation;
    }

    private Task<bool> BodyAsync(string user) => new WorkReservation(_memory) { User = user }
        .TryGrowForBodyAsync(Bytes, CancellationToken.None).AsTask().WaitAsync(TimeSpan.FromMinutes(1));
}
