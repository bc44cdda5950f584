using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Tests.Clusters;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Workers;

/// <summary>Compaction and defragmentation as an operator asks for them, and the memory that a snapshot needs.</summary>
public sealed class UpkeepTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Defragment_AfterACompaction_LeavesNoOldValue(bool hasRoomForCopy)
    {
        var disk = new CrashDisk(1);
        await using Member member = await LoneMember.StartAsync(disk);
        await member.Ready;
        foreach (string value in (string[])["SECRET" + new string('s', 5000), "encrypted"])
        {
            for (int i = 0; i < 20; i++)
                await member.PutAsync($"{i}", value);
            member.Rooms.Backend.CommitNow();
        }
        disk.Fault = op => !hasRoomForCopy && op.Kind == DiskOperationKind.Write && op.Path.EndsWith(".defrag", StringComparison.Ordinal)
            ? DiskFault.NoSpace : DiskFault.None;
        await CompactAsync(member);
        await Wait.UntilAsync(() => !member.Kv.HasCompactionWork, "the compaction does not end");

        await member.DefragmentAsync(CancellationToken.None);

        Assert.Equal(-1, disk.ReadAllBytes("/data/member/snap/db").AsSpan().IndexOf("SECRET"u8));
        Assert.DoesNotContain("db.tmp.defrag", disk.List("/data/member/snap"));
        await member.PutAsync("after");
    }

    [Fact]
    public async Task Compaction_WithALongSleepInterval_SleepsThatLong()
    {
        TimeSpan interval = TimeSpan.FromMilliseconds(700);
        MemberOptions options = LoneMember.Options with { CompactionBatchLimit = 5, CompactionSleepInterval = interval };
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1), options: options);
        await member.Ready;
        for (int i = 0; i < 12; i++)
            await member.PutAsync("k");
        long began = TimeProvider.System.GetTimestamp();

        await CompactAsync(member);
        await Wait.UntilAsync(() => !member.Kv.HasCompactionWork, "the compaction does not end");

        Assert.True(TimeProvider.System.GetElapsedTime(began) > interval * 1.9, "three batches have two pauses between them");
    }

    [Fact]
    public async Task Compaction_WhileTheClockStands_BeginsWithoutATick()
    {
        var clock = new FakeTimeProvider();
        await using Member member = await Member.StartAsync(
            new CrashDisk(1), LoneMember.Options, new MemoryNetwork().NewLinks(), new Unobserved(), clock, Logger.None,
            CancellationToken.None);
        for (; !member.Ready.IsCompleted; await Task.Delay(10, TestContext.Current.CancellationToken))
            clock.Advance(TimeSpan.FromMilliseconds(10));
        await member.PutAsync("k");

        await CompactAsync(member);

        await Wait.UntilAsync(() => member.Rooms.Mvcc.CompactionHashes.Count > 0, "the compaction does not begin");
    }

    [Fact]
    public void Compaction_WithTheDefaultIntervalGiven_SleepsThatLongAfterAShortBatch()
    {
        TimeSpan batch = TimeSpan.FromMilliseconds(2), given = TimeSpan.FromMilliseconds(10);

        Assert.Equal(batch, Server.Workers.CompactionWorker.FindPause(new MemberOptions(), batch));
        Assert.Equal(given, Server.Workers.CompactionWorker.FindPause(new MemberOptions { CompactionSleepInterval = given }, batch));
    }

    [Fact]
    public async Task Defragment_WhileACompactionRuns_WaitsForIt_ButNotForEver()
    {
        MemberOptions options = LoneMember.Options with { CompactionBatchLimit = 1, CompactionSleepInterval = TimeSpan.FromHours(1) };
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1), options: options);
        await member.Ready;
        for (int i = 0; i < 5; i++)
            await member.PutAsync("k");
        await CompactAsync(member);
        long began = TimeProvider.System.GetTimestamp();

        await member.DefragmentAsync(CancellationToken.None);

        Assert.True(TimeProvider.System.GetElapsedTime(began) >= TimeSpan.FromSeconds(1));
        Assert.True(member.Kv.HasCompactionWork);
    }

    [Fact]
    public async Task V2Write_ThatASnapshotToAnotherMemberHasNoMemoryFor_IsRejected()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { HeapBytes = Heaps.WithState(2_000_000) } };
        await cluster.StartAsync("a", "b");
        var write = new Request { Method = "PUT", Path = "/1/k", Val = new string('x', 200_000) };
        Assert.NotNull((await cluster["a"].ProposeV2Async(write, CancellationToken.None)).Event);

        write = new Request(write) { Val = new string('<', 200_000) }; // Six times as long in JSON.
        EtcdException rejected =
            await Assert.ThrowsAsync<EtcdException>(async () => await cluster["a"].ProposeV2Async(write, CancellationToken.None));

        Assert.Equal(EtcdError.V2MemoryFull.Message, rejected.Message);
    }

    private static async Task CompactAsync(Member member)
    {
        byte[] request = new CompactionRequest { Revision = member.Kv.CurrentRevision }.ToByteArray();
        Assert.Null((await member.ProposeAsync(RequestKind.Compaction, request, Identity.None, CancellationToken.None)).Error);
    }
}
