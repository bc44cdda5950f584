using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Google.Protobuf;

namespace Etcd.Server.Tests.Clusters;

/// <summary>Free space in the database file goes back to the file system while the member serves.</summary>
public sealed class FreeSpaceTests
{
    [Fact]
    public async Task Surplus_NotNeededForAWhile_IsGivenBack()
    {
        await using var cluster = new TestCluster
        {
            Settings = static options => options with { LeastSurplusBytes = 256 << 10, SurplusWindow = TimeSpan.FromMilliseconds(200) },
        };
        await cluster.StartAsync("a");
        long full = await FillAndCompactAsync(cluster["a"]);
        await Wait.UntilAsync(() => cluster["a"].Backend.SizeBytes < full / 2, "the free space stays in the file");
        await cluster["a"].PutAsync("after");
    }

    [Fact]
    public async Task Defragment_WhileWriting_ReturnsWithASmallFile()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { LeastSurplusBytes = 0 } };
        await cluster.StartAsync("a");
        Member member = cluster["a"];
        long full = await FillAndCompactAsync(member);
        uint before = member.Hash();
        Task first = member.DefragmentAsync(CancellationToken.None).AsTask(), second = member.DefragmentAsync(CancellationToken.None).AsTask();
        await Task.WhenAll(first, second);
        Assert.True(member.Backend.SizeBytes < full / 2, $"{full} bytes became {member.Backend.SizeBytes}");
        Assert.Equal(before, member.Hash());
        for (int i = 0; i < 50; i++)
            await member.PutAsync($"{i}");
        await member.DefragmentAsync(CancellationToken.None);
    }

    /// <returns>Size of the database before the compaction.</returns>
    private static async Task<long> FillAndCompactAsync(Member member)
    {
        string value = new('v', 20_000);
        for (int i = 0; i < 200; i++)
            await member.PutAsync($"{i % 10}", value);
        member.Rooms.Backend.CommitNow();
        long full = member.Backend.SizeBytes;
        var compaction = new CompactionRequest { Revision = member.Kv.CurrentRevision };
        Assert.Null((await member.ProposeAsync(RequestKind.Compaction, compaction.ToByteArray(), Identity.None, CancellationToken.None)).Error);
        await Wait.UntilAsync(() => !member.Kv.HasCompactionWork && member.Kv.CompactedRevision == compaction.Revision, "the compaction does not end");
        return full;
    }
}
