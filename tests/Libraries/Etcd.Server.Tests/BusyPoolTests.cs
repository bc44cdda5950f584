using Etcd.Server.Tests.Crashes;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests;

[CollectionDefinition(nameof(BusyPoolTests), DisableParallelization = true)]
[Collection(nameof(BusyPoolTests))]
public sealed class BusyPoolTests
{
    // Requests run in the thread pool, and each tick of a leader is a heartbeat.
    [Fact]
    public async Task Raft_WhileNoThreadOfThePoolIsFree_Ticks()
    {
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1));
        await member.Ready.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var release = new ManualResetEventSlim();
        for (int i = ThreadPool.ThreadCount + 200; i > 0; i--)
            ThreadPool.UnsafeQueueUserWorkItem(static gate => gate.Wait(), release, preferLocal: false);
        long before = member.Ticks;
        bool hasTicked = SpinWait.SpinUntil(() => member.Ticks > before + 20, TimeSpan.FromSeconds(20));
        release.Set();
        Assert.True(hasTicked);
    }
}
