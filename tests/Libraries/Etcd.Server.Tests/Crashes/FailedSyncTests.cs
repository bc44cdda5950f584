using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit.Disks;
using Google.Protobuf;

namespace Etcd.Server.Tests.Crashes;

/// <summary>A sync fails, and the member is restarted without a reboot.</summary>
public sealed class FailedSyncTests
{
    [Fact]
    public async Task Write_AfterTheRestart_SurvivesAPowerCut()
    {
        var disk = new CrashDisk(1);
        await using (Member failing = await StartAsync(disk))
        {
            FailSyncs(disk, ".wal");
            await Record.ExceptionAsync(() => PutAsync(failing, valueBytes: 20_000));
        }
        disk.Fault = null;
        await using Member restarted = await StartAsync(disk);
        long acknowledged = await PutAsync(restarted, valueBytes: 1);

        await using Member afterCut = await StartAsync(disk.AfterPowerCut(1, UnsyncedFates.Dropped));

        Assert.Equal(acknowledged, afterCut.Kv.CurrentRevision);
    }

    [Fact]
    public void MetaPages_AreReadAsTheDiskHasThem()
    {
        var disk = new CrashDisk(1);
        var options = new MemberOptions { DataDirectory = "/data" };
        foreach (string folder in (string[])[options.DataDirectory, options.MemberDirectory, options.SnapDirectory])
            disk.CreateDirectory(folder);
        using (IFile database = disk.OpenFile(options.DatabasePath, FileOpenMode.OpenOrCreate))
        {
            database.Write(0, [.. Enumerable.Repeat((byte)1, 8192)]);
            FailSyncs(disk, "/db");
            Assert.ThrowsAny<IOException>(database.SyncData);
        }
        Assert.DoesNotContain((byte)0, disk.ReadAllBytes(options.DatabasePath));

        UnwrittenPages.Drop(disk, options);

        Assert.Contains((byte)0, disk.ReadAllBytes(options.DatabasePath));
    }

    private static void FailSyncs(CrashDisk disk, string suffix) => disk.Fault = one =>
        one.Kind == DiskOperationKind.Sync && one.Path.EndsWith(suffix, StringComparison.Ordinal) ? DiskFault.Error : DiskFault.None;

    private static async Task<Member> StartAsync(CrashDisk disk)
    {
        Member member = await LoneMember.StartAsync(disk, Logger.None);
        await member.Ready.WaitAsync(TestKit.Wait.Limit, CancellationToken.None);
        return member;
    }

    private static async Task<long> PutAsync(Member member, int valueBytes)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8(new string('v', valueBytes)) };
        return (await member.ProposeAsync(RequestKind.Put, put.ToByteArray(), Identity.None, CancellationToken.None)).Revision;
    }
}
