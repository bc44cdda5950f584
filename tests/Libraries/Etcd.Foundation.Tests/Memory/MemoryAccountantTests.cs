using Etcd.Foundation.Memory;

namespace Etcd.Foundation.Tests.Memory;

public sealed class MemoryAccountantTests
{
    private const long Part = 8 << 20, Heap = 24 * Part;

    private static readonly MemoryUse[] s_uses = Enum.GetValues<MemoryUse>();

    private readonly MemoryAccountant _memory = new(Heap);

    [Fact]
    public void Uses_ThatFillTheirLimits_FitTheHeap_AndKeepTheirFloors()
    {
        var random = new Random(1);
        for (int round = 0; round < 1000; round++)
        {
            var memory = new MemoryAccountant(Heap);
            // State and sessions grow in any order; work and backlog then get what is left.
            foreach (MemoryUse use in random.GetItems([MemoryUse.State, MemoryUse.Sessions], 4))
                memory.Charge(use, random.NextInt64(Math.Max(memory.LimitOf(use) - memory.BytesOf(use), 1)));
            foreach (MemoryUse use in s_uses)
                memory.Charge(use, Math.Max(memory.LimitOf(use) - memory.BytesOf(use), 0));

            Assert.InRange(s_uses.Sum(memory.BytesOf), Heap / 2, Heap / 8 * 7);
            Assert.All(s_uses, use => Assert.True(memory.BytesOf(use) >= memory.FloorOf(use)));
        }
    }

    [Fact]
    public void State_BesideAFloodOfWorkAndBacklog_KeepsHalfOfTheHeap()
    {
        _memory.Charge(MemoryUse.Work, _memory.LimitOf(MemoryUse.Work));
        _memory.Charge(MemoryUse.Backlog, _memory.LimitOf(MemoryUse.Backlog));
        Assert.Equal(Heap / 2, _memory.LimitOf(MemoryUse.State));
    }

    [Fact]
    public void Sessions_AreRejectedKindByKind_AndBeforeWrites()
    {
        _memory.Follow(MemoryUse.State, static () => 8 * Part);
        _memory.Tick();
        foreach (SessionKind kind in (SessionKind[])[SessionKind.Bulk, SessionKind.Connection, SessionKind.Call])
        {
            Assert.True(_memory.TryChargeSession(kind, 4096));
            while (_memory.TryChargeSession(kind, 4096))
            {
            }
        }
        Assert.Equal((4 * Part, 3), (_memory.BytesOf(MemoryUse.Sessions), _memory.RejectionsOf(MemoryUse.Sessions)));
        Assert.Equal(9 * Part, _memory.LimitOf(MemoryUse.State));
    }

    [Fact]
    public async Task Sessions_LeaveALoneRequestItsMemory_ButNotSharedWork()
    {
        _memory.Charge(MemoryUse.State, 4 * Part);
        WorkReservation shared = await ReserveAsync(4 * Part);
        Assert.Equal(8 * Part, _memory.LimitOf(MemoryUse.Sessions));
        shared.Release();

        await ReserveAsync(6 * Part);

        // Of 21 parts: 4 of state and 1 for its growth, 4 of the log, 6 of work and the backlog's floor of 2.
        Assert.Equal(4 * Part, _memory.LimitOf(MemoryUse.Sessions));
    }

    [Fact]
    public async Task LargeQueue_KeepsItsOrder_AndSmallReservationsPassIt()
    {
        WorkReservation holder = await ReserveAsync(3 * Part);
        Task<WorkReservation> first = ReserveAsync(2 * Part), second = ReserveAsync(Part / 2);
        await ReserveAsync(10_000);
        Assert.Equal(2, _memory.LargeQueue.Count); // The second would fit, but came later.

        holder.Release();

        await Task.WhenAll(first, second);
        Assert.Equal((5 * Part / 2) + 10_000, _memory.BytesOf(MemoryUse.Work));
    }

    [Fact]
    public async Task SmallQueue_ServesTheSmallestFirst()
    {
        for (int i = 0; i < 10; i++)
            await ReserveAsync(400_000);
        Task<WorkReservation> larger = ReserveAsync(400_000);
        await ReserveAsync(10_000);
        Assert.False(larger.IsCompleted);
    }

    [Fact]
    public async Task Waiter_ThatGivesUp_LetsTheNextIn()
    {
        await ReserveAsync(3 * Part);
        using var impatient = new CancellationTokenSource();
        Task first = ReserveAsync(2 * Part, impatient.Token), second = ReserveAsync(Part);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        await second;
    }

    [Fact]
    public async Task Holders_ThatAllWaitForMore_GoOnOneByOne_BeforeNewcomers()
    {
        WorkReservation first = await ReserveAsync(2 * Part), second = await ReserveAsync(2 * Part);
        Task newcomer = ReserveAsync(Part);
        Task one = first.GrowAsync(5 * Part, isLarge: false, default).AsTask(), two = second.GrowAsync(5 * Part, isLarge: false, default).AsTask();
        await one;
        Assert.Equal(2, _memory.LargeQueue.Count);
        first.Release();
        await two;
        second.Release();
        await newcomer;
    }

    [Fact]
    public async Task Heap_ThatGrows_LetsWaitersIn()
    {
        await ReserveAsync(4 * Part);
        Task waiting = ReserveAsync(4 * Part);
        _memory.HeapBytes = 2 * Heap;
        _memory.Tick();
        await waiting;
        Assert.Equal(Heap, _memory.LimitOf(MemoryUse.State));
    }

    [Fact]
    public async Task StalledTransfer_IsEvictedOnlyWhenOthersWait_AndLaterIfItIsLong()
    {
        using MemoryHolder brief = (await ReserveAsync(2 * Part)).WaitForClient(1000, static () => { });
        Tick(60);
        using MemoryHolder lengthy = (await ReserveAsync(2 * Part)).WaitForClient(1 << 20, static () => { });
        Assert.False(brief.IsEvicted);

        _ = ReserveAsync(Part);
        Tick(9);
        Assert.Equal((true, false), (brief.IsEvicted, lengthy.IsEvicted));
        Tick(1);
        Assert.Equal((true, 2), (lengthy.IsEvicted, _memory.RejectionsOf(MemoryUse.Work)));
    }

    [Fact]
    public void Backlog_HalfFull_LosesStalledConnectionsThatHoldMuch()
    {
        using MemoryHolder idle = Connect(5000), stalled = Connect(2 * Part), busy = Connect(2 * Part);
        for (int second = 0; second < 6; second++)
        {
            Assert.False(stalled.IsEvicted);
            busy.Add(1);
            Tick(1);
        }
        Assert.Equal((false, true, false), (idle.IsEvicted, stalled.IsEvicted, busy.IsEvicted));
    }

    [Fact]
    public async Task Backlog_OverItsLimit_LosesStalledConnectionsFirstAndThenTheLargest()
    {
        var last = new TaskCompletionSource();
        using MemoryHolder stalled = Connect(Part / 8), large = new(_memory, last.SetResult), small = Connect(0);
        Tick(2);
        small.Add(2 * Part);
        large.Add(4 * Part);

        await last.Task.WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal((true, false, true), (stalled.IsEvicted, small.IsEvicted, small.IsBacklogFull));
        large.Dispose();
        large.Add(-4 * Part); // A block that comes back late.
        Assert.Equal((2 * Part) + (Part / 8), _memory.BytesOf(MemoryUse.Backlog));
    }

    [Fact]
    public async Task Backlog_FullOfSmallHolders_LosesTheNewestFirst()
    {
        var last = new TaskCompletionSource();
        using MemoryHolder regular = Connect(20_000);
        Tick(3);
        MemoryHolder[] crowd = [.. Enumerable.Range(0, 2500).Select(_ => Connect(20_000))];
        using var newest = new MemoryHolder(_memory, last.SetResult);
        newest.Add(20_000);
        _memory.Charge(MemoryUse.Backlog, Part);
        Task waiting = regular.WaitForRoomAsync().AsTask();

        await last.Task.WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal((false, false), (regular.IsEvicted, waiting.IsCompleted));
        Assert.All(crowd.Where(static holder => holder.IsEvicted), static holder => holder.Dispose());
        await waiting.WaitAsync(TimeSpan.FromMinutes(1));
    }

    /// <summary>A small call holds a block of 16 KB in each direction while it is served, and twice as many with TLS.</summary>
    [Theory]
    [InlineData(2, 1, 0)]
    [InlineData(2, 2, 0)]
    [InlineData(4, 2, 0)]
    [InlineData(2, 2, 3)]
    public async Task Backlog_FullOfSmallHolders_SparesAnOlderCallThatIsBeingServed(int blocks, int blocksOfOthers, int secondsStill)
    {
        const int BlockBytes = 16_393;
        var last = new TaskCompletionSource();
        using MemoryHolder regular = Connect(blocks * BlockBytes);
        MemoryHolder[] crowd = [.. Enumerable.Range(0, 2800 / blocksOfOthers).Select(_ => Connect(blocksOfOthers * BlockBytes))];
        using var newest = new MemoryHolder(_memory, last.SetResult);
        newest.Add(blocksOfOthers * BlockBytes);
        Tick(secondsStill);
        _memory.Charge(MemoryUse.Backlog, Part);

        Tick(1);

        Assert.Equal((false, false, true), (regular.IsEvicted, crowd[0].IsEvicted, crowd[^1].IsEvicted));
        await last.Task.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Backlog_ThatFillsWhileTheEvictorRuns_IsEvictedWithoutATick()
    {
        var evicted = new TaskCompletionSource();
        using var second = new MemoryHolder(_memory, evicted.SetResult);
        using var first = new MemoryHolder(_memory, () => second.Add(7 * Part));

        first.Add(7 * Part);

        await evicted.Task.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(2, _memory.RejectionsOf(MemoryUse.Backlog));
    }

    private void Tick(int seconds)
    {
        for (int i = 0; i < seconds; i++)
            _memory.Tick();
    }

    private MemoryHolder Connect(long bytes)
    {
        var holder = new MemoryHolder(_memory, static () => { });
        holder.Add(bytes);
        return holder;
    }

    private async Task<WorkReservation> ReserveAsync(long bytes, CancellationToken cancellationToken = default)
    {
        var reservation = new WorkReservation(_memory);
        await reservation.GrowAsync(bytes, isLarge: false, cancellationToken).AsTask().WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        return reservation;
    }
}
