using System.Text.Json.Nodes;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests.Restore;

/// <summary>Servers of all kinds start on a restored directory and have all data of the snapshot.</summary>
[Collection(Tool.Servers)]
[SystemTest]
public sealed class RestoredServerTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public static TheoryData<Server> Servers => [Server.Ours, Server.Go34, Server.Go35];

    /// <summary>The command that made the golden directories <c>v35-restored…</c>.</summary>
    public static string[] AsGolden(string snapshot, string dataDirectory) =>
    [
        "snapshot", "restore", snapshot, "--data-dir", dataDirectory, "--name", "r1", "--initial-cluster", "r1=http://127.0.0.1:33711",
        "--initial-advertise-peer-urls", "http://127.0.0.1:33711", "--initial-cluster-token", "golden-restore",
    ];

    [Theory]
    [InlineData(Server.Ours, "v35-restored")]
    [InlineData(Server.Go34, "v35-restored")]
    [InlineData(Server.Go35, "v35-restored")]
    [InlineData(Server.Ours, "v35-restored-bump", "--bump-revision", "1000000", "--mark-compacted")]
    [InlineData(Server.Go34, "v35-restored-bump", "--bump-revision", "1000000", "--mark-compacted")]
    [InlineData(Server.Go35, "v35-restored-bump", "--bump-revision", "1000000", "--mark-compacted")]
    public async Task Member_Restored_HasAllThatTheGoldenOneHad(Server kind, string set, params string[] flags)
    {
        string data = _folder.Combine("r1");
        (await Tool.RunAsync([.. AsGolden(Tool.Snapshot(_folder, "v35-mixed"), data), .. flags])).Succeeded();
        JsonNode expected = GoldenServer.Expected(set);

        using var server = new EtcdProcess(ProgramOf(kind), data, "r1");
        server.Start();
        await CheckAsync(server, expected, kind);
        server.Ctl.Run("put", "new", "1");
        server.Stop();
        server.Start();

        Assert.Equal("new\n1\n", server.Ctl.Run("get", "new"));
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public async Task Cluster_OfThreeRestoredMembers_HasTheKeysAndOneHash(Server kind)
    {
        using ProcessCluster members = await RestoredCluster.PrepareAsync(_folder, Tool.Snapshot(_folder, "v35-mixed"));

        members.Start(ProgramOf(kind));

        await CheckAsync(members);
        Assert.Equal("OK\n", members.Ctl.Run("put", "new", "1"));
        Assert.All(members.Members, static member => Assert.Equal("new\n1\n", member.Ctl.Run("get", "new")));
    }

    [Fact]
    public async Task Cluster_EachMemberOfAnotherKind_IsOne()
    {
        using ProcessCluster members = await RestoredCluster.PrepareAsync(_folder, Tool.Snapshot(_folder, "v35-mixed"));

        members.Start(ProgramOf(Server.Ours), ProgramOf(Server.Go34), ProgramOf(Server.Go35));

        await CheckAsync(members);
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public async Task Member_RestoredFromASnapshotOfOurs_HasItsKeysAndUsers(Server kind)
    {
        string snapshot = _folder.Combine("snapshot.db"), data = _folder.Combine("restored");
        using (EtcdProcess source = EtcdProcess.StartNew(_folder, null, "--bcrypt-cost", "4"))
        {
            source.Ctl.Run("put", "a", "1");
            source.Ctl.Run("user", "add", "root:rootpw");
            source.Ctl.Run("user", "grant-role", "root", "root");
            source.Ctl.Run("auth", "enable");
            source.Ctl.As("root:rootpw").Run("snapshot", "save", snapshot);
        }
        (await Tool.RunAsync("snapshot", "restore", snapshot, "--data-dir", data)).Succeeded();

        using var server = new EtcdProcess(ProgramOf(kind), data);
        server.Start();

        Etcdctl root = server.Ctl.As("root:rootpw");
        Assert.Equal("a\n1\n", root.Run("get", "a"));
        Assert.Equal("OK\n", root.Run("put", "b", "2"));
        Assert.Equal("b\n2\n", root.Run("get", "b"));
    }

    [Fact]
    public async Task Report_UserWithALineBreakAndAnEscape_StaysOnItsLine()
    {
        string snapshot = _folder.Combine("snapshot.db");
        using (EtcdProcess source = EtcdProcess.StartNew(_folder))
        {
            source.Ctl.Run("user", "add", "x\nOn b run this:\e[8m", "--no-password");
            source.Ctl.Run("snapshot", "save", snapshot);
        }

        ToolResult restored = await Tool.RunAsync(
            "restore", snapshot, "--name=a", $"--data-dir={_folder.Combine("restored")}", "--initial-advertise-peer-urls=http://127.0.0.1:1");

        Assert.Contains(@"  users     x\x0aOn b run this:\x1b[8m, with", restored.Succeeded().Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("restore")]
    [InlineData("snapshot", "restore")]
    public async Task Member_RestoredFromAKilledMembersDatabase_HasTheWritesOfItsLog(params string[] command)
    {
        string data = _folder.Combine("restored"), database;
        using (EtcdProcess source = EtcdProcess.StartNew(_folder, null, "--backend-batch-interval=1h"))
        {
            source.Ctl.Run("put", "only-in-the-log", "1");
            source.Kill();
            database = Path.Combine(source.DataDirectory, "member/snap/db");
        }
        string[] restore = [.. command, database, "--skip-hash-check", "--data-dir"];

        (await Tool.RunAsync([.. restore, data])).Succeeded();

        using var server = new EtcdProcess(EtcdProgram.Ours, data);
        server.Start();
        Assert.Equal("only-in-the-log\n1\n", server.Ctl.Run("get", "only-in-the-log"));
        File.WriteAllText(Directory.GetFiles(Path.Combine(database, "../../wal"), "*.wal").Single(), "not a log");
        ToolResult damaged = await Tool.RunAsync([.. restore, _folder.Combine("second")]);
        Assert.Equal(1, damaged.ExitCode);
        Assert.Contains("--ignore-log", damaged.Error, StringComparison.Ordinal);
        (await Tool.RunAsync([.. restore, _folder.Combine("second"), "--ignore-log"])).Succeeded();
    }

    [Fact]
    public async Task Member_RestoredFromItsOwnDatabase_HasTheWritesOfItsWalDirectory()
    {
        string wal = _folder.Combine("log");
        using EtcdProcess member = EtcdProcess.StartNew(_folder, null, "--backend-batch-interval=1h", "--wal-dir", wal);
        member.Ctl.Run("put", "only-in-the-log", "1");
        member.Kill();
        string data = member.DataDirectory, database = Path.Combine(data, "member/snap/db");

        (await Tool.RunAsync("restore", database, "--skip-hash-check", "--data-dir", data, "--wal-dir", wal)).Succeeded();

        member.Start();
        Assert.Equal("only-in-the-log\n1\n", member.Ctl.Run("get", "only-in-the-log"));
    }

    [Theory]
    [InlineData(true, "restore")]
    [InlineData(true, "snapshot", "restore")]
    [InlineData(false, "snapshot", "restore")]
    public async Task Member_RestoredFromASnapshotWithV2Keys_HasThem_AndGoReadsTheRest(bool isOurs, params string[] command)
    {
        string data = _folder.Combine("restored");
        string[] restore = [.. command, Tool.Snapshot(_folder, "v2-appendix-v1"), "--data-dir", data];

        (isOurs ? await Tool.RunAsync(restore) : Tool.RunReal(restore)).Succeeded();

        using var server = new EtcdProcess(ProgramOf(isOurs ? Server.Ours : Server.Go35), data, "default", "--enable-v2");
        server.Start();
        Assert.Equal("new\n3\n", server.Ctl.Run("get", "new"));
        Assert.Equal(isOurs, (await Encryption.EncryptedMember.V2Async(server.ClientPort)).Contains("kept", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Member_RestoredFromASnapshotOfGosEtcd_KeepsTheWayBack()
    {
        string data = _folder.Combine("restored");
        (await Tool.RunAsync("snapshot", "restore", Tool.Snapshot(_folder, "v35-mixed"), "--data-dir", data)).Succeeded();

        foreach (Server kind in (Server[])[Server.Ours, Server.Go35])
        {
            using var server = new EtcdProcess(ProgramOf(kind), data);
            server.Start();
            server.Ctl.Run("put", "new", "1");
            using var http = new HttpClient();
            string versions = await http.GetStringAsync($"http://{server.Endpoint}/version", TestContext.Current.CancellationToken);
            Assert.Contains("\"etcdcluster\":\"3.5.0\"", versions, StringComparison.Ordinal);
            server.Stop();
        }
    }

    [Fact]
    public async Task Member_RestoredFromADatabaseFile_ServesItsUsers()
    {
        string source = Golden.Unpack("v35-auth", _folder.Path), data = _folder.Combine("restored");
        ToolResult restored =
            await Tool.RunAsync("snapshot", "restore", Path.Combine(source, "member/snap/db"), "--data-dir", data, "--skip-hash-check");
        Assert.Contains("applied the log beside the database", restored.Succeeded().Error, StringComparison.Ordinal);

        using var server = new EtcdProcess(EtcdProgram.Ours, data);
        server.Start();

        Assert.Contains("etcdserver: user name is empty", server.Ctl.Try("get", "a").Error, StringComparison.Ordinal);
        Assert.Contains("alice\n", server.Ctl.As("root:rootpw").Run("user", "list"), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private static string ProgramOf(Server kind) => kind switch
    {
        Server.Ours => EtcdProgram.Ours,
        Server.Go34 => EtcdProgram.Debian(),
        _ => RealTool.RequireEtcd35("etcd"),
    };

    private static async Task CheckAsync(EtcdProcess server, JsonNode expected, Server kind)
    {
        var golden = new GoldenServer(server, expected);
        if (kind != Server.Go34)
        {
            await golden.CheckAllAsync();
            return;
        }
        using EtcdClient client = golden.NewClient(); // 3.4.23 hashes no compacted revision.
        await golden.CheckKeysAsync(client);
    }

    private static async Task CheckAsync(ProcessCluster cluster)
    {
        JsonNode expected = GoldenServer.Expected("v35-mixed");
        uint hash = (uint)expected["hashkv"]![0]!["hash"]!;
        var ids = new HashSet<(ulong Cluster, ulong Member)>();
        foreach (EtcdProcess member in cluster.Members)
        {
            using var client = new EtcdClient(member.Endpoint);
            await new GoldenServer(member, expected).CheckKeysAsync(client);
            HashKVResponse answer = await client.Maintenance.HashKvAsync(member.Endpoint, 0, CancellationToken.None);
            Assert.Equal(hash, answer.Hash);
            ids.Add((answer.Header.ClusterId, answer.Header.MemberId));
        }
        Assert.Single(ids.Select(static id => id.Cluster).Distinct());
        Assert.Equal(cluster.Members.Count, ids.Count);
    }
}

/// <summary>The server that serves the restored data.</summary>
public enum Server
{
    Ours,
    Go34,
    Go35,
}
