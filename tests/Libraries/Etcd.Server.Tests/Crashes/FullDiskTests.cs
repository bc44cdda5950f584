using Etcd.Server.Tests.Clusters;
using Etcd.Store.Backend;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Crashes;

public sealed class FullDiskTests
{
    [Fact]
    public async Task FullDisk_IsToldOnce_AndTheMemberGoesOnWhenThereIsRoom()
    {
        var disk = new CrashDisk(1);
        var lines = new LogLines();
        await using Member member = await LoneMember.StartAsync(disk, lines.Log);
        await member.Ready;
        // Only for data pages: a commit of the start may still run, and one whose sync or meta page fails stops the member.
        disk.Fault = static operation =>
            operation.Kind == DiskOperationKind.Write && operation.Offset >= 2 * Environment.SystemPageSize
            && operation.Path.EndsWith("/db", StringComparison.Ordinal) ? DiskFault.NoSpace : DiskFault.None;
        await member.PutAsync("k");
        await Wait.UntilAsync(() => member.Backend.Health == BackendHealth.OutOfSpace, "nobody noticed");
        await Task.Delay(50, CancellationToken.None); // Commits are tried again meanwhile.
        disk.Fault = null;
        await Wait.UntilAsync(() => member.Backend.Health == BackendHealth.Ok, "the member does not recover");
        await member.PutAsync("k");
        Assert.Single(lines.All, static line => line.StartsWith("no space left on device", StringComparison.Ordinal));
        Assert.Single(lines.All, static line => line.StartsWith("the disk has room again", StringComparison.Ordinal));
    }
}
