using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.Server.Boot;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Membership;
using Etcd.Store.AtRest;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Boot;

public sealed class NewerLayoutTests
{
    [Fact]
    public async Task Start_DatabaseOfANewerVersion_IsRefusedAsInEtcdAndLeftAsItIs()
    {
        var disk = new CrashDisk(1);
        await using (Member member = await LoneMember.StartAsync(disk))
            await member.Ready;
        using (BoltDatabase database = BoltDatabase.Open(disk, LoneMember.Options.DatabasePath, new BoltOptions()))
            StoredVersions.SetStorage(database, new ClusterVersion(3, 8, 0));
        byte[] before = ReadDatabase(disk);

        BootException refusal = await Assert.ThrowsAsync<BootException>(() => LoneMember.StartAsync(disk));

        Assert.Equal("version \"3.8.0\" is not supported", refusal.Message);
        Assert.Contains("etcd 3.8", refusal.Fix, StringComparison.Ordinal);
        Assert.Equal(before, ReadDatabase(disk));
    }

    private static byte[] ReadDatabase(IFileSystem disk)
    {
        using IFile file = disk.OpenFile(LoneMember.Options.DatabasePath, FileOpenMode.Read);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }
}
