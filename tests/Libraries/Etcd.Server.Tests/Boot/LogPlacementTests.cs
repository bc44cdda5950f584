using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Restoring.Offline.Restore;
using Etcd.Server.Boot;
using Etcd.Server.Tests.Clusters;
using Etcd.Store.Backend;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Etcd.Wal;

namespace Etcd.Server.Tests.Boot;

/// <summary>Wherever <c>--wal-dir</c> points, at a first start and after a restore, the member works or is rejected before harm.</summary>
public sealed class LogPlacementTests : IAsyncDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly TestCluster _cluster = new();

    public static TheoryData<string> Places =>
        ["top", "top/data", "top/data/member", "top/data/member/snap", "top/data/member/wal/", "top/data/wal", "other/wal"];

    private string Data => _folder.Combine("top/data");

    [Theory]
    [MemberData(nameof(Places))]
    public async Task NewMember_KeepsItsKeysAndOtherFiles(string place)
    {
        string other = Path.Combine(Directory.CreateDirectory(_folder.Combine(place)).FullName, "cat.png");
        File.WriteAllText(other, "cat");
        long revision = await (await StartAsync(place)).PutAsync("k");
        await _cluster.StopAsync("a");

        Assert.Equal(revision, (await StartAsync(place)).Kv.CurrentRevision);
        Assert.True(File.Exists(other));
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "symbolic links")]
    public async Task Link_StaysALink_AndIsTheSamePlace()
    {
        Directory.CreateSymbolicLink(_folder.Combine("link"), Directory.CreateDirectory(_folder.Combine("fast")).FullName);
        await StartAsync("link");
        Assert.True(WriteAheadLog.Exists(RealFileSystem.Instance, _folder.Combine("fast")));
        long revision = await SaveAndLoseAsync();
        await RestoreAsync("");
        Directory.CreateSymbolicLink(_folder.Combine("usual"), Path.Combine(Data, "member/wal"));

        Assert.Equal(revision, (await StartAsync("usual")).Kv.CurrentRevision);
    }

    [Theory, SystemTest]
    [MemberData(nameof(Places))]
    public async Task RestoredMember_StartsWhetherOrNotTheRestoreKnewThePlace(string place)
    {
        await StartAsync("");
        long revision = await SaveAndLoseAsync();
        foreach (string restoredTo in (string[])[place, ""])
        {
            await RestoreAsync(restoredTo);
            Assert.Equal(revision + 1, await (await StartAsync(place)).PutAsync("after"));
            await _cluster.StopAsync("a");
            Assert.Equal(revision + 1, (await StartAsync(place)).Kv.CurrentRevision);
            await _cluster.StopAsync("a");
            Directory.Delete(_folder.Combine("top"), recursive: true);
            RealFileSystem.Instance.DeleteDirectory(_folder.Combine("other"));
        }
    }

    /// <param name="restoredTo">Where the restore puts its log; null: it is deleted afterwards.</param>
    /// <param name="isSecondRestore">The old log began with a restore, too, so it has the same first records.</param>
    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("new", false)]
    [InlineData("new", true)]
    [InlineData(null, false)]
    public async Task OldLog_BesideARestoredDatabase_IsRejectedEveryTime(string? restoredTo, bool isSecondRestore)
    {
        if (isSecondRestore)
        {
            await StartAsync("");
            await SaveAndLoseAsync();
            await RestoreAsync("");
        }
        await StartAsync("old");
        long revision = await SaveAndLoseAsync();
        await RestoreAsync(restoredTo ?? "");
        if (restoredTo is null)
            Directory.Delete(Path.Combine(Data, "member/wal"), recursive: true);

        for (int attempt = 0; attempt < 2; attempt++)
        {
            BootException rejected = await Assert.ThrowsAnyAsync<BootException>(() => StartAsync("old"));
            Assert.Contains(_folder.Combine("old"), rejected.Message, StringComparison.Ordinal);
        }

        if (restoredTo is null)
            return;
        WriteAheadLog.Delete(RealFileSystem.Instance, _folder.Combine("old"));
        Assert.Equal(revision, (await StartAsync(restoredTo == "" ? "old" : restoredTo)).Kv.CurrentRevision);
    }

    [Fact]
    public async Task RestoredLog_CopiedByHandAndUsed_GoesOn()
    {
        await StartAsync("");
        await SaveAndLoseAsync();
        await RestoreAsync("");
        string usual = Path.Combine(Data, "member/wal"), kept = _folder.Combine("kept");
        WriteAheadLog.Copy(RealFileSystem.Instance, usual, kept);
        WriteAheadLog.Copy(RealFileSystem.Instance, usual, _folder.Combine("wal"));
        long revision = await (await StartAsync("wal")).PutAsync("after");
        await _cluster.StopAsync("a");
        WriteAheadLog.Copy(RealFileSystem.Instance, kept, usual);

        Assert.Equal(revision, (await StartAsync("wal")).Kv.CurrentRevision);
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    private string Place(string place) => place.Length == 0 ? "" : _folder.Combine(place);

    private async Task<Member> StartAsync(string place)
    {
        Member member = await _cluster.StartOneAsync("a", TestCluster.InitialCluster("a"), settings: options => options with
        {
            DataDirectory = Data,
            WalDirectory = Place(place),
        });
        await member.Ready;
        return member;
    }

    /// <summary>Saves a snapshot, writes once more, and deletes the data directory.</summary>
    /// <returns>The revision of the snapshot.</returns>
    private async Task<long> SaveAndLoseAsync()
    {
        long revision = await _cluster["a"].PutAsync("precious");
        using (BackendSnapshot snapshot = _cluster["a"].Backend.OpenSnapshot())
        {
            byte[] bytes = new byte[snapshot.Length];
            snapshot.Read(bytes);
            await File.WriteAllBytesAsync(_folder.Combine("s.db"), bytes);
        }
        await _cluster["a"].PutAsync("precious", "the accident");
        await _cluster.StopAsync("a");
        Directory.Delete(_folder.Combine("top"), recursive: true);
        return revision;
    }

    private Task RestoreAsync(string place)
    {
        var request = new RestoreRequest
        {
            SnapshotPath = _folder.Combine("s.db"),
            SkipsHashCheck = true,
            DataDirectory = Data,
            WalDirectory = Place(place),
            Name = "a",
            PeerUrls = [TestCluster.PeerUrl("a")],
            InitialCluster = TestCluster.InitialCluster("a"),
            InitialClusterToken = "etcd-cluster",
        };
        return new SnapshotRestore(RealFileSystem.Instance, request, TimeProvider.System, Logger.None).RunAsync(CancellationToken.None);
    }
}
