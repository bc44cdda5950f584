using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Tests.Threading;

public sealed class SlowLaneTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Flood_RunsOneAtATime_InOrder()
    {
        var lane = new SlowLane();
        List<int> done = [];
        await Task.WhenAll(Enumerable.Range(0, 500).Select(async number =>
        {
            await lane;
            done.Add(number);
        })).WaitAsync(s_limit);
        Assert.Equal(Enumerable.Range(0, 500), done);
    }

    [Fact]
    public async Task Lanes_BusyForLong_RestAndGoOn()
    {
        int rests = 0;
        LaneRest.Chore = () => Interlocked.Increment(ref rests);
        async Task WorkAsync(SlowLane lane)
        {
            while (Volatile.Read(ref rests) < 5)
                await lane;
        }

        await Task.WhenAll(WorkAsync(new SlowLane()), WorkAsync(new SlowLane())).WaitAsync(s_limit);
        LaneRest.Chore = null;
        Assert.InRange(rests, 5, int.MaxValue);
    }

    [Fact]
    public async Task Pool_NeverEmpty_DoesNotStarveTheLane()
    {
        var served = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        void KeepBusy(object? state)
        {
            if (!served.Task.IsCompleted)
                ThreadPool.QueueUserWorkItem(KeepBusy);
        }

        for (int i = 0; i < 1000; i++)
            KeepBusy(null);
        new SlowLane().OnCompleted(() => served.TrySetResult(true));
        await using var giveUp = new Timer(_ => served.TrySetResult(false), null, s_limit, Timeout.InfiniteTimeSpan);
        Assert.True(await served.Task);
    }
}
