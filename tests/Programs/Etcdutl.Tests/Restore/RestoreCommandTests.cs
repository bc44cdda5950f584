using System.Text.RegularExpressions;
using Etcd.Archive.Format;
using Etcd.Client;
using Etcd.Client.V2;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Etcdutl.Tests.Archive;
using Google.Protobuf;

namespace Etcdutl.Tests.Restore;

/// <summary>Every command line here names its settings, so that none finds this machine's etcd.service.</summary>
[Collection(RecordedArchive.Name)]
[SystemTest]
public sealed partial class RestoreCommandTests(RecordedArchive archive) : IDisposable
{
    private const string Two = "a=http://10.0.0.1:2380,b=http://10.0.0.2:2380";

    private readonly TempDirectory _folder = new(), _copies = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Data => _folder.Combine("data");

    /// <summary>A copy of the archive, because a restore writes its fence there.</summary>
    private string Url => field ??= "file://" + archive.CopyTo(_copies);

    public void Dispose()
    {
        _folder.Dispose();
        _copies.Dispose();
    }

    [Fact]
    public async Task Restore_Archive_ServesItsContentInANewClusterAndThenRejectsARestore()
    {
        string wal = _folder.Combine("wal"), settings = _folder.Combine("etcd.yaml");
        File.WriteAllText(settings, $"name: a\ndata-dir: {Data}\nwal-dir: {wal}\ninitial-cluster-state: existing\n");

        string report = (await Tool.RunAsync("restore", Url, "--config-file", settings)).Succeeded().Output;

        Assert.Contains("  users     alice, with the passwords", report, StringComparison.Ordinal);
        Assert.Contains("  leases    1, with their keys", report, StringComparison.Ordinal);
        Assert.Contains("  alarms    cleared: CORRUPT", report, StringComparison.Ordinal);
        Claim claim = Claim.Read(RealFileSystem.Instance, Path.Combine(Data, "member"))!;
        Assert.Equal((null, archive.ClusterId, Claim.HashOf(Url)), (claim.Timeline, claim.Former?.ClusterId, claim.UrlHash));
        using var server = new EtcdProcess(EtcdProgram.Ours, Data, "a", "--wal-dir", wal, "--enable-v2");
        server.Start();
        using EtcdClient client = ArchivingServer.ClientOf(server);
        using var v2 = new V2Client(new V2ClientOptions { Endpoints = [new Uri("http://" + server.Endpoint)] });
        Assert.Equal("late", await client.Kv.GetStringAsync("k", Token));
        Assert.Equal("kept", (await v2.Keys.GetAsync("/old", new V2GetOptions(), Token)).Node!.Value);
        Assert.Equal(3600, (await client.Lease.TimeToLiveAsync(7, withKeys: false, Token)).GrantedTTL);
        ResponseHeader header = (await client.Kv.PutAsync("k", "restored", Token)).Header;
        Assert.Equal((2_000_000_001, ClusterOf(report)), (header.Revision, $"{header.ClusterId:x}"));
        Assert.NotEqual(archive.ClusterId, header.ClusterId);
        var before = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), Revision = archive.Late };
        Assert.True((await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.RangeAsync(before, Token))).Is(EtcdError.Compacted));

        await AssertRejectedAsync("the member is running", Url, "--config-file", settings);
        server.Stop();
        await AssertRejectedAsync("--bump-revision 4000000000", Url, "--config-file", settings);
        Assert.Contains(
            "raised to 5000000000",
            await RestoreAsync(Url, "--config-file", settings, "--bump-revision", "4000000000", "--discard-later-writes"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_SnapshotOfGosEtcd_RunsThereAfterThisServer()
    {
        string wal = _folder.Combine("wal");
        string report = await RestoreAsync(Tool.Snapshot(_folder, "v35-mixed"), "--wal-dir", wal);

        Assert.Contains("  version   3.5,", report, StringComparison.Ordinal);
        foreach (string program in new[] { RealTool.RequireEtcd35("etcd"), EtcdProgram.Ours, RealTool.RequireEtcd35("etcd") })
        {
            using var server = new EtcdProcess(program, Data, "default", "--wal-dir", wal);
            server.Start();
            using var http = new HttpClient();
            Assert.Contains("\"3.5.0\"", await http.GetStringAsync($"http://{server.Endpoint}/version", Token), StringComparison.Ordinal);
            server.Stop();
        }
    }

    [Fact]
    public async Task Restore_PrintedCommand_GivesTheSameClusterAndOtherPointsDoNot()
    {
        string[] member = ["--initial-cluster", Two, "--name", "a"];
        string first = await RestoreAsync([Url, "--rev", $"{archive.Early}", .. member]);
        string[] printed = first.Split('\n')[^3].Trim().Split(' ');

        string second = (await Tool.RunAsync(printed[1..])).Succeeded().Output;

        Assert.Contains("  member    b ", second, StringComparison.Ordinal);
        Assert.Equal(first.Split('\n')[0], second.Split('\n')[0]);
        Assert.Equal(ClusterOf(first), ClusterOf(second));
        Assert.NotEqual(ClusterOf(first), ClusterOf(await RestoreAsync([Url, "--rev", $"{archive.Early - 1}", .. member])));
        Assert.NotEqual(ClusterOf(first), ClusterOf(await RestoreAsync([Tool.Snapshot(_folder, "v35-mixed"), .. member])));
        await AssertRejectedAsync("since that point was printed", [Url, "--data-dir", Data, "--point", Point().Match(first).Value, .. member]);
        string mistyped = Point().Match(first).Value.Replace("-2000000000-", "-200000000-", StringComparison.Ordinal);
        await AssertRejectedAsync("is not a point of", [Url, "--data-dir", Data, "--point", mistyped, .. member]);
    }

    [Fact]
    public async Task Restore_AfterTheNewTimelineBegan_ArrivesAtTheSamePointOnlyWithThePoint()
    {
        string url = "file://" + archive.CopyTo(_folder);
        string[] member = ["--initial-cluster", Two, "--name", "a"];
        string first = await RestoreAsync([url, .. member]);
        using (Etcd.Archive.IObjectStore store = Etcd.Archive.Stores.ObjectStores.Open(url))
        {
            var writer = new ObjectWriter(store);
            var mark = new Mark(10, 2_000_000_005, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow);
            await writer.CreateAsync(new ObjectNames(2).Segment(1), SegmentChain.Begin(2, 1, 1, mark, ""), default, Token);
        }

        ToolResult late = await Tool.RunAsync(["restore", url, "--data-dir", Data, "--point", Point().Match(first).Value, .. member]);
        string again = await RestoreAsync([url, "--timeline", "1", .. member]);

        Assert.Equal(ClusterOf(first), ClusterOf(late.Succeeded().Output));
        Assert.DoesNotContain("fence", late.Output, StringComparison.Ordinal);
        Assert.NotEqual(ClusterOf(first), ClusterOf(again));
        Assert.Contains("raised to 4000000000", again, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, true, "--fence")]
    [InlineData(false, true, "--no-fence")]
    [InlineData(false, false, "--copy")]
    public async Task Restore_Archive_FencesTheOldCluster_UnlessItIsToldNotTo(bool fences, bool claims, params string[] flags)
    {
        await RestoreAsync([Url, .. flags]);

        Assert.Equal(fences, File.Exists(Path.Combine(_copies.Combine("archive"), new ObjectNames(1).Fence)));
        Assert.Equal(claims, Claim.Read(RealFileSystem.Instance, Path.Combine(Data, "member")) is not null);
    }

    [Fact]
    public async Task Restore_ArchiveThatIsStillWritten_MakesOnlyACopy()
    {
        using var running = new ArchivingServer();
        await running.StartAsync();
        await running.ArchivedAsync();

        await AssertRejectedAsync("the cluster is alive", running.Url, "--data-dir", Data);
        await RestoreAsync(running.Url, "--copy");

        Assert.False(File.Exists(Path.Combine(running.Archive, new ObjectNames(1).Fence)));
    }

    [Fact]
    public async Task Restore_Unit_UsesItsSettingsAndKeepsOldDataAndOwner()
    {
        string wal = _folder.Combine("wal"), unit = _folder.Combine("etcd.service"), old = Path.Combine(Data, "member");
        File.WriteAllText(unit, $"[Service]\nWorkingDirectory={_folder.Path}\nEnvironment=ETCD_NAME=a\nExecStart=/usr/bin/etcd \\\n"
            + "  --data-dir data --wal-dir=wal\n");
        Directory.CreateDirectory(Path.Combine(old, "snap"));
        Directory.CreateDirectory(wal);
        File.WriteAllText(Path.Combine(old, "snap", "db"), "damaged");
        File.WriteAllText(Path.Combine(wal, "0000000000000001-0000000000000009.wal"), "old log");
        FileOwner owner = FileOwner.CanBeSet ? new FileOwner(4711, 4712) : FileOwner.Of(old)!.Value;
        owner.Take(old);

        string report = (await Tool.RunAsync("restore", Url, "--unit", unit)).Succeeded().Output;

        Assert.Contains($": a={archive.PeerUrl}\n", report, StringComparison.Ordinal);
        Assert.EndsWith("systemctl start --no-block etcd\n", report, StringComparison.Ordinal);
        Assert.Equal("damaged", File.ReadAllText(Directory.GetDirectories(Data, "member.before-restore-*").Single() + "/snap/db"));
        Assert.Equal("old log", File.ReadAllText(Directory.GetFiles(Directory.GetDirectories(wal, "before-*").Single()).Single()));
        Assert.All(
            Directory.GetFileSystemEntries(old, "*", SearchOption.AllDirectories).Concat(Directory.GetFiles(wal)).Append(old),
            path => Assert.Equal(owner, FileOwner.Of(path)));
    }

    [Fact]
    public async Task Restore_RelativeDataDirectoryThatIsNotHere_IsRejected()
    {
        string settings = _folder.Combine("etcd.conf");
        File.WriteAllText(settings, "ETCD_DATA_DIR=relative-to-the-unit\n");

        await AssertRejectedAsync("no absolute data directory", Url, "--env-file", settings);
    }

    [Fact]
    public async Task Restore_OtherDataDirectory_LeavesTheMembersLogAlone()
    {
        string wal = Directory.CreateDirectory(_folder.Combine("wal")).FullName, settings = _folder.Combine("etcd.conf");
        File.WriteAllText(settings, $"ETCD_DATA_DIR={_folder.Combine("real")}\nETCD_WAL_DIR={wal}\n");

        await RestoreAsync(Url, "--env-file", settings);

        Assert.Empty(Directory.GetFileSystemEntries(wal));
    }

    [Theory]
    [InlineData("before the oldest recoverable moment", "--at", "2020-01-01 00:00")]
    [InlineData("is not a point;", "--point", "1-2")]
    [InlineData("--rev cannot be used with --point", "--point", "1-2-3-4-5", "--rev", "2")]
    [InlineData("couldn't find local name \"c\"", "--name", "c", "--initial-cluster", Two)]
    [InlineData("--name is empty", "--name", "")]
    [InlineData("open /no/such.yaml: no such file or directory", "--config-file", "/no/such.yaml")]
    [InlineData("/dev/null has no settings of an etcd member", "--env-file", "/dev/null")]
    [InlineData("this machine has no unit no-such-unit", "--unit", "no-such-unit")]
    public async Task Restore_BadRequest_ChangesNothing(string error, params string[] flags)
    {
        await AssertRejectedAsync(error, [Url, "--data-dir", Data, .. flags]);
        Directory.CreateDirectory(Path.Combine(Data, "member"));
        await AssertRejectedAsync(error, [Url, "--data-dir", Data, .. flags]);
    }

    [Fact]
    public async Task Restore_UnusableSource_ChangesNothing()
    {
        string copy = archive.CopyTo(_folder), snapshot = Tool.Snapshot(_folder, "v35-mixed");
        await RestoreAsync(snapshot);
        RecordedArchive.Alter(RecordedArchive.Objects(copy, "log")[^2]);
        RecordedArchive.Alter(snapshot);

        await AssertRejectedAsync("was altered or cut off", "file://" + copy, "--data-dir", Data);
        await AssertRejectedAsync("expected sha256", snapshot, "--data-dir", Data);
        await AssertRejectedAsync($"write file://{copy}", copy, "--data-dir", Data);
        await AssertRejectedAsync("--rev cannot be used with a snapshot file", snapshot, "--data-dir", Data, "--rev", "2");
    }

    [Fact]
    public async Task Start_BetweenTheRenames_IsRejectedUntilTheRestoreIsRepeated()
    {
        Directory.CreateDirectory(Path.Combine(Data, "member.restoring"));
        File.WriteAllText(Path.Combine(Data, "member.restoring", "lock"), "");
        Directory.CreateDirectory(Path.Combine(Data, "member.before-restore-20261226T000000Z"));
        await AssertRejectedAsync("after the newest", Url, "--data-dir", Data, "--rev", "1000");
        using var server = new EtcdProcess(EtcdProgram.Ours, Data);

        Assert.NotEqual(0, server.RunToEnd());

        Assert.Contains("was interrupted", server.Log, StringComparison.Ordinal);
        Assert.Contains("member.before-restore-20261226T000000Z\n", await RestoreAsync(Url), StringComparison.Ordinal);
    }

    private static string ClusterOf(string report) => Assert.Single(Cluster().Matches(report)).Value;

    [GeneratedRegex("(?<=  cluster   )[0-9a-f]+")]
    private static partial Regex Cluster();

    [GeneratedRegex(@"(?<=--point )\S+")]
    private static partial Regex Point();

    private async Task<string> RestoreAsync(params string[] arguments) =>
        (await Tool.RunAsync(["restore", "--data-dir", Data, .. arguments])).Succeeded().Output;

    private async Task AssertRejectedAsync(string error, params string[] arguments)
    {
        // A running member prepares log segments under such names, and a timed job marks its v2 keys.
        string[] List() => [.. Directory.GetFileSystemEntries(_folder.Path, "*", SearchOption.AllDirectories)
            .Where(static path => !path.EndsWith(".tmp", StringComparison.Ordinal) && Path.GetFileName(path) != "has-v2-keys")
            .Order(StringComparer.Ordinal)];
        string[] before = List();

        ToolResult result = await Tool.RunAsync(["restore", .. arguments]);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
        Assert.Equal(before, List());
    }
}
