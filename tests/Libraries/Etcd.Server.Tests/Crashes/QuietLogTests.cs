using Etcd.Server.Tests.Clusters;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Etcd.Wal;

namespace Etcd.Server.Tests.Crashes;

public sealed class QuietLogTests
{
    /// <summary>A member without a quorum, and Go's <c>--force-new-cluster</c>, keep only what the files show as committed.</summary>
    [Fact]
    public async Task CommitIndex_OfTheLastWrite_SurvivesAPowerCutBeforeTheDatabaseHasIt()
    {
        var disk = new CrashDisk(1);
        MemberOptions options = LoneMember.Options;
        options.Backend.BatchInterval = TimeSpan.FromHours(1);
        await using Member member = await LoneMember.StartAsync(disk, options: options);
        await member.Ready;
        await member.PutAsync("last");

        await Wait.UntilAsync(() => ReadCommitIndex(disk.AfterPowerCut(1), options) >= member.CommittedIndex);

        Assert.NotEqual(0, member.Rooms.Backend.PendingOperations);
    }

    private static ulong ReadCommitIndex(CrashDisk disk, MemberOptions options)
    {
        WalRecovery recovery = WriteAheadLog.Open(disk, options.LogDirectory, default, new WalOptions { SegmentBytes = 1 << 20 });
        using (recovery.Log)
            return recovery.HardState.Commit;
    }
}
