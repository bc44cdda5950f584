using Etcd.Server.Boot;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Boot;

/// <summary>A power cut can leave a follower of Go's etcd with a database that is ahead of its log. Other such logs are damaged.</summary>
public sealed class DatabaseAheadOfLogTests
{
    /// <summary>What this server's checksums have left in a data directory. Go's etcd leaves nothing.</summary>
    public enum Trace
    {
        None,
        Tag,
        File,
        Both,
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Start_FilesOfAGoFollower_ServesEveryWrite_AndStartsAgain(long defragmentationBytes)
    {
        await using var cluster = new TestCluster();
        await ShortenLogAsync(cluster, ["a", "b", "c"], Trace.None);

        for (int start = 0; start < 2; start++)
        {
            Member member = await StartAsync(cluster, defragmentationBytes);
            await member.Ready;
            await member.PutSoonAsync($"after-{start}");
            await cluster.AssertSameStateAsync();
            Assert.Equal(2 + start, member.Rooms.Mvcc.KeyCount);
            await cluster.StopAsync("a");
        }
    }

    /// <summary>Our own database is never ahead, and every commit needs the logs of both of two voters.</summary>
    [Theory]
    [InlineData("a b c", Trace.Both, 0)]
    [InlineData("a b c", Trace.File, 0)]
    [InlineData("a b c", Trace.Tag, 0)]
    [InlineData("a b c", Trace.Tag, 1)]
    [InlineData("a b", Trace.None, 0)]
    [InlineData("a", Trace.None, 0)]
    public async Task Start_NoPowerCutExplainsIt_IsRejectedEachTime(string names, Trace trace, long defragmentationBytes)
    {
        await using var cluster = new TestCluster();
        await ShortenLogAsync(cluster, names.Split(' '), trace);

        await Assert.ThrowsAsync<LostLogException>(() => StartAsync(cluster, defragmentationBytes));
        await Assert.ThrowsAsync<LostLogException>(() => StartAsync(cluster, defragmentationBytes));
    }

    /// <summary>Forged removals at indexes that the database has would never be applied.</summary>
    [Fact]
    public async Task ForcedStart_PartOfTheLogIsLost_ForgesNothing()
    {
        await using var cluster = new TestCluster();
        await ShortenLogAsync(cluster, ["a", "b"], Trace.Both);
        LostLogException before = await Assert.ThrowsAsync<LostLogException>(() => cluster.StartOneAsync("a", ""));

        await Assert.ThrowsAsync<LostLogException>(
            () => cluster.StartOneAsync("a", "", settings: static options => options with { ForceNewCluster = true }));

        // The message names the log's last index.
        Assert.Equal(before.Message, (await Assert.ThrowsAsync<LostLogException>(() => cluster.StartOneAsync("a", ""))).Message);
    }

    private static Task<Member> StartAsync(TestCluster cluster, long defragmentationBytes) =>
        cluster.StartOneAsync("a", "", settings: options => options with { BootDefragmentationBytes = defragmentationBytes });

    /// <summary>Leaves member a stopped, with the log of an earlier moment.</summary>
    private static async Task ShortenLogAsync(TestCluster cluster, string[] names, Trace trace)
    {
        string folder = Path.Combine(cluster.DataDirectory("a"), "member");
        await cluster.StartAsync(names);
        await Wait.UntilAsync(() => cluster["a"].Cluster.Current.Version == MemberOptions.OwnVersion, "no cluster version");
        await cluster.StopAsync("a");
        string segment = Directory.GetFiles(Path.Combine(folder, "wal"), "*.wal").Single();
        byte[] earlier = await File.ReadAllBytesAsync(segment);
        Member member = await cluster.StartOneAsync(
            "a", "", settings: options => options with { KeepsChecksums = trace is Trace.Tag or Trace.Both });
        await member.Ready;
        await member.PutSoonAsync("only-in-the-database");
        await cluster.StopAsync("a");
        await File.WriteAllBytesAsync(segment, earlier);
        if (trace is Trace.None or Trace.Tag)
            File.Delete(Path.Combine(folder, "checksums"));
    }
}
