using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Google.Protobuf;

namespace Etcd.Server.Tests.Crashes;

public sealed class SlowDiskTests
{
    [Fact]
    public async Task SyncOfTheLog_LongerThanASecond_IsLoggedInEtcdsWords()
    {
        var lines = new LogLines();
        var disk = new CrashDisk(1);
        await using (Member member = await LoneMember.StartAsync(disk, lines.Log))
        {
            await member.Ready.WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None);
            int syncs = 0;
            disk.Fault = operation =>
            {
                if (operation.Kind == DiskOperationKind.Sync && operation.Path.EndsWith(".wal", StringComparison.Ordinal) && syncs++ == 0)
                    Thread.Sleep(1100);
                return DiskFault.None;
            };
            await member.ProposeAsync(RequestKind.Put, new PutRequest { Key = ByteString.CopyFromUtf8("k") }.ToByteArray(), Identity.None, CancellationToken.None);
        }
        Assert.Contains(lines.All, static line => line.StartsWith("slow fdatasync took=", StringComparison.Ordinal));
    }
}
