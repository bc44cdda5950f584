using Etcd.Foundation.Logging;
using Etcd.Protocol.Rpc;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Watch;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Google.Protobuf;

namespace Etcd.Server.Tests.Boot;

/// <summary><c>--log-level=debug</c> shows what each part of a member does.</summary>
public sealed class DebugLinesTests
{
    [Fact]
    public async Task Write_CanBeFollowedFromTheLogToTheDatabaseAndTheWatch()
    {
        var lines = new LogLines(LogLevel.Debug);
        await using (Member member = await LoneMember.StartAsync(new CrashDisk(1), lines.Log))
        {
            await member.Ready.WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None);
            using WatchStream stream = member.Kv.Watches.OpenStream(static () => { });
            stream.Create(new WatchCreate("k"u8.ToArray(), default, StartRevision: 1, WatchId: 7, WatchFlags.None));
            await member.ProposeAsync(RequestKind.Put, new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("secret") }.ToByteArray(), Identity.None, CancellationToken.None);
        }
        Assert.Contains(lines.All, static line => line.StartsWith("saved to the write-ahead log entries=1 ", StringComparison.Ordinal));
        Assert.Contains(lines.All, static line => line.StartsWith("fdatasync of the write-ahead log took=", StringComparison.Ordinal));
        Assert.Contains(lines.All, static line => line.StartsWith("Applying entry ", StringComparison.Ordinal) && line.Contains("put:<key:\"k\" value_size:6 >", StringComparison.Ordinal));
        Assert.Contains(lines.All, static line => line.StartsWith("committed to the database operations=", StringComparison.Ordinal));
        Assert.Contains("created a watch watch-id=7 key=k range-end= next-revision=0", lines.All);
        Assert.Contains("a watch starts in the past; reading history for it watch-id=7 key=k range-end= next-revision=1", lines.All);
        Assert.DoesNotContain(lines.All, static line => line.Contains("secret", StringComparison.Ordinal));
    }
}
