using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Storage;
using Etcd.Server.Tests.Clusters;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Google.Protobuf;

namespace Etcd.Server.Tests.Workers;

/// <summary>What a member does to its storage without being asked can be switched off.</summary>
public sealed class SwitchTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void DiskReserve_IsKeptOnlyIfWanted(bool isWanted)
    {
        using var folder = new TempDirectory();
        var options = new MemberOptions { DataDirectory = folder.Path, WalSegmentBytes = 1 << 20, Backend = { KeepsDiskReserve = isWanted } };
        Directory.CreateDirectory(options.SnapDirectory);
        using var reserve = new DiskReserve(RealFileSystem.Instance, options, Logger.None);
        reserve.Look();
        Assert.Equal(isWanted, Directory.GetFiles(options.SnapDirectory).Length > 0);
    }

    /// <summary>The member with the switches on has the same history, so its result shows when the other one would have acted.</summary>
    [Fact]
    public async Task ShrinkingAndDisarming_SwitchedOff_DoNotHappen()
    {
        await using TestCluster off = NewCluster(isOn: false), on = NewCluster(isOn: true);
        long full = await FillAndCompactAsync(off);
        await FillAndCompactAsync(on);

        await Wait.UntilAsync(() => on["a"].Backend.SizeBytes < full / 2 && !on["a"].Alarms.HasNoSpace, "nothing happens");

        Assert.True(off["a"].Backend.SizeBytes >= full);
        Assert.True(off["a"].Alarms.HasNoSpace);
    }

    private static TestCluster NewCluster(bool isOn) => new()
    {
        Settings = options => options with
        {
            LeastSurplusBytes = 256 << 10,
            SurplusWindow = TimeSpan.FromMilliseconds(200),
            Backend = new BackendOptions { QuotaBackendBytes = 2 << 20, ShrinksAutomatically = isOn, DisarmsNoSpace = isOn },
        },
    };

    /// <returns>Size of the database at its quota.</returns>
    private static async Task<long> FillAndCompactAsync(TestCluster cluster)
    {
        await cluster.StartAsync("a");
        Member member = cluster["a"];
        await Assert.ThrowsAsync<EtcdException>(async () =>
        {
            while (member.Rooms.Backend.CommitNow())
                await member.PutAsync("k", new string('v', 50_000));
        });
        await Wait.UntilAsync(() => member.Alarms.HasNoSpace, "no alarm");
        long full = member.Backend.SizeBytes;
        byte[] compaction = new CompactionRequest { Revision = member.Kv.CurrentRevision, Physical = true }.ToByteArray();
        Assert.Null((await member.ProposeAsync(RequestKind.Compaction, compaction, Identity.None, CancellationToken.None)).Error);
        return full;
    }
}
