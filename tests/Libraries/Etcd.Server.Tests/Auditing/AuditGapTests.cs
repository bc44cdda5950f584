using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Audit.Writing;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Auditing;

/// <summary>Entries that a member never applies are a gap in its audit log, and not lost lines.</summary>
[OnlyOn(OsKind.Linux, "the audit log")]
public sealed class AuditGapTests : IAsyncDisposable
{
    private readonly TempDirectory _logs = new();
    private readonly TestCluster _cluster;
    private bool _servesAhead = true;

    public AuditGapTests() => _cluster = new TestCluster
    {
        Settings = options => options with
        {
            Audit = new AuditOptions { Path = _logs.Combine(options.Name) },
            ServesAheadOfDisk = _servesAhead,
            SnapshotCount = 20,
            SnapshotCatchUpEntries = 5,
        },
    };

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _logs.Dispose();
    }

    [Fact]
    public async Task CatchingUpBySnapshot_IsAGap()
    {
        await _cluster.StartAsync("a", "b", "c");
        await _cluster.StopAsync("c");
        for (int i = 0; i < 100; i++)
            await _cluster["a"].PutSoonAsync($"k{i}");
        (AuditLine gap, long lost) = await RestartAsync();
        Assert.Equal(("snapshot", 0), (gap.Text("cause"), lost));
        Assert.InRange(gap.Number("lastIndex") - gap.Number("firstIndex"), 50, 150);
    }

    [Fact]
    public async Task Snapshot_OfAMemberWithoutLines_IsWrittenAfterItsCheckpoint()
    {
        await _cluster.StartAsync("a", "b", "c");
        for (int i = 0; i < 25; i++)
            await _cluster["a"].PutSoonAsync($"k{i}");
        string[] Snapshots() => Directory.GetFiles(Path.Combine(_cluster.DataDirectory("c"), "member/snap"), "*.snap");

        await Wait.UntilAsync(() => Snapshots().Length > 0, "no snapshot");

        ulong index = Convert.ToUInt64(Path.GetFileNameWithoutExtension(Snapshots().Max()!).Split('-')[1], 16);
        Assert.InRange(_cluster["c"].Audit!.LastCheckpoint!.Index, index, ulong.MaxValue);
    }

    /// <param name="crashes">The audit log is then as if the member had written none of its lines.</param>
    /// <param name="servesAhead">The member may then also have acknowledged the two writes that its log lacks.</param>
    [Theory]
    [InlineData(false, true, 0)]
    [InlineData(true, false, 2)]
    [InlineData(true, true, 4)]
    public async Task Repair_IsAGap_AndLosesOnlyOwnWritesBeforeACrash(bool crashes, bool servesAhead, long expected)
    {
        _servesAhead = servesAhead;
        await _cluster.StartAsync("a", "b", "c");
        await Wait.UntilAsync(() => _cluster["c"].Audit!.LastCheckpoint is not null, "no start line");
        byte[] start = [.. _cluster["c"].Audit!.LastCheckpoint!.Bytes.Span, (byte)'\n'];
        foreach (string name in (string[])["a", "c", "c", "a"])
            await _cluster[name].PutSoonAsync("k");
        await _cluster.StopAsync("c");
        await _cluster["a"].PutSoonAsync("later");
        await _cluster["b"].PutSoonAsync("later");
        if (crashes)
        {
            await File.WriteAllBytesAsync(_logs.Combine("c"), start);
            await File.WriteAllBytesAsync(Path.Combine(_cluster.DataDirectory("c"), "audit/checkpoint"), start);
        }
        using (FileStream database = File.OpenWrite(Path.Combine(_cluster.DataDirectory("c"), "member/snap/db")))
            database.Write([.. Enumerable.Repeat((byte)0xa5, (int)Math.Min(database.Length, 1 << 20))]);
        (AuditLine gap, long lost) = await RestartAsync();
        Assert.Equal("repair", gap.Text("cause"));
        // How many entries follow its commit index depends on when it stopped, and on whether it led.
        Assert.InRange(lost, expected, crashes && servesAhead ? gap.Number("lastIndex") - gap.Number("firstIndex") : expected);
    }

    private async Task<(AuditLine Gap, long Lost)> RestartAsync()
    {
        await (await _cluster.StartOneAsync("c", TestCluster.InitialCluster("a", "b", "c"))).Ready;
        await _cluster.AssertSameStateAsync();
        await _cluster.StopAsync("c");
        Verification verified = ChainVerifier.Verify([new AuditFile("c", () => File.OpenRead(_logs.Combine("c")))], [], []);
        Assert.Empty(verified.Problems);
        return (verified.Gaps[0], verified.Chains.Sum(static chain => chain.Lost + chain.LostAtMost));
    }
}
