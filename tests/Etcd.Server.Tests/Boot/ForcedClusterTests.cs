using Etcd.Server.Tests.Clusters;
using Etcd.Server.Tests.Crashes;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Boot;

public sealed class ForcedClusterTests
{
    [Fact]
    public async Task ForceNewCluster_AfterAPowerCut_KeepsTheLastAcknowledgedWrite()
    {
        var disk = new CrashDisk(1);
        MemberOptions options = LoneMember.Options;
        options.Backend.BatchInterval = TimeSpan.FromHours(1);
        await using Member member = await LoneMember.StartAsync(disk, options: options);
        await member.Ready;
        long revision = await member.PutAsync("last");

        await using Member forced = await LoneMember.StartAsync(disk.AfterPowerCut(1), options: options with { ForceNewCluster = true });
        await forced.Ready;

        Assert.Equal(revision, forced.Kv.CurrentRevision);
    }
}
