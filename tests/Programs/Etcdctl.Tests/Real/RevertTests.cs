using Etcd.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Etcdctl.Commands.Archive;
using Google.Protobuf;

namespace Etcdctl.Tests.Real;

/// <summary>A running member, and a revision in its archive at which each test's prefix had its keys.</summary>
public sealed class RevertFixture : IAsyncLifetime
{
    public const int ManyKeys = 700, MostRequestBytes = 20_000;
    public const long Alive = 0xa, Ended = 0xe;

    internal ArchivingServer Source { get; } = new("--max-txn-ops=40", $"--max-request-bytes={MostRequestBytes}");

    public long Past { get; private set; }

    public async ValueTask InitializeAsync()
    {
        await Source.StartAsync();
        EtcdClient client = Source.Client;
        await client.Lease.GrantAsync(3600, Alive);
        await client.Lease.GrantAsync(1800, Ended);
        List<RequestOp> puts =
        [
            .. new[] { "/plain/", "/meanwhile/", "/chosen/", "/repeat/" }
                .SelectMany(static prefix => "abcd".Select(name => Operation.Put(prefix + name, "old secret"))),
            .. Enumerable.Range(0, ManyKeys).Select(static i => Operation.Put($"/many/{i:D4}", new string('v', i < 100 ? 900 : 9))),
            Operation.Put("/plain/line\nbreak", ""),
            Operation.Put(ByteString.CopyFromUtf8("/leased/alive"), ByteString.Empty, Alive),
            Operation.Put(ByteString.CopyFromUtf8("/leased/ended"), ByteString.Empty, Ended),
            Operation.Put("/large/small", ""),
        ];
        await Task.WhenAll(puts.Chunk(15).Select(chunk => client.Kv.TxnAsync(new TxnRequest { Success = { chunk } })));
        await client.Kv.PutAsync("/large/" + new string('k', MostRequestBytes / 2), "");
        Past = await Source.ArchivedAsync();
    }

    public ValueTask DisposeAsync()
    {
        Source.Dispose();
        return ValueTask.CompletedTask;
    }
}

[SystemTest]
public sealed class RevertTests(RevertFixture cluster) : IClassFixture<RevertFixture>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private KvClient Kv => cluster.Source.Client.Kv;

    [Fact]
    public async Task Revert_ToAMomentThatIsNotArchivedYet_WaitsForIt()
    {
        await cluster.Source.ArchivedAsync();

        ToolResult shown = await RunAsync(cluster.Source.Server, cluster.Source.Url, "--prefix=/none/", $"--at={DateTime.UtcNow:O}");

        Assert.Contains("Back to revision", shown.Output + shown.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revert_AfterCompaction_ShowsKeysAndWritesOnlyWithYes()
    {
        await Kv.DeleteAsync("/plain/a", Token);
        await Kv.DeleteAsync("/plain/line\nbreak", Token);
        await Kv.PutAsync("/plain/b", "new secret", Token);
        await Kv.PutAsync("/plain/c", "old secret", Token);
        await Kv.PutAsync("/plain/z", "new secret", Token);
        await Kv.CompactAsync((await Kv.PutAsync("/plain0", "outside", Token)).Header.Revision, isPhysical: true, Token);
        string[] before = await ReadAsync("/plain");

        ToolResult shown = await RevertAsync("--prefix", "/plain/");

        string[] keys = ["create  /plain/a", "change  /plain/b", "create  \"/plain/line\\nbreak\"", "delete  /plain/z"];
        Assert.Equal([.. keys, "2 to create, 1 to change, 1 to delete"], shown.Output.Split('\n')[1..6]);
        Assert.DoesNotContain("secret", shown.Output + shown.Error, StringComparison.Ordinal);
        Assert.Equal(before, await ReadAsync("/plain"));

        ToolResult applied = await ApplyAsync(shown);

        Assert.Equal((0, ""), (applied.Code, applied.Error));
        Assert.Equal([.. keys, "2 created, 1 changed, 1 deleted", ""], applied.Output.Split('\n')[1..]);
        string[] after = await ReadAsync("/plain");
        Assert.Equal([.. "abcd".Select(static name => $"/{name}=old secret"), "/line\nbreak=", "0=outside"], after);
    }

    [Fact]
    public async Task Revert_OverARateLimit_WaitsAndFinishes()
    {
        using var folder = new TempDirectory();
        await File.WriteAllTextAsync(folder.Combine("limits"), "- prefix: /slow/\n  keys-per-second: 150\n", Token);
        using var limited = new ArchivingServer($"--limits-file={folder.Combine("limits")}");
        await limited.StartAsync();
        foreach (int[] chunk in Enumerable.Range(0, 400).Chunk(100))
        {
            var puts = new TxnRequest { Success = { chunk.Select(static i => Operation.Put($"/slow/{i}", "v")) } };
            await Wait.WhileThrowsAsync(() => limited.Client.Kv.TxnAsync(puts, Token), static (Exception _) => true);
        }
        long past = await limited.ArchivedAsync();
        await Wait.WhileThrowsAsync(() => limited.Client.Kv.DeleteAsync(KeyRange.Prefix("/slow/"), Token), static (Exception _) => true);

        ToolResult applied = await RunAsync(limited.Server, [limited.Url, "--rev", $"{past}", "--prefix", "/slow/", "--yes"]);

        Assert.True(applied.Code == 0, applied.Error);
        Assert.EndsWith("400 created, 0 changed, 0 deleted\n", applied.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revert_KeysChangeAfterThePreview_LeavesThemAlone()
    {
        await Kv.DeleteAsync(KeyRange.Between("/meanwhile/a", "/meanwhile/c"), Token);
        await Kv.PutAsync("/meanwhile/c", "wrong", Token);
        ToolResult shown = await RevertAsync("--prefix", "/meanwhile/");
        await Kv.PutAsync("/meanwhile/b", "created", Token);
        await Kv.DeleteAsync(KeyRange.Between("/meanwhile/c", "/meanwhile/e"), Token);
        await Kv.PutAsync("/meanwhile/e", "created", Token);

        ToolResult applied = await ApplyAsync(shown);

        Assert.Equal(1, applied.Code);
        Assert.Contains(
            "skip    /meanwhile/b (it has changed meanwhile)\nskip    /meanwhile/c (it has changed meanwhile)\n", applied.Output,
            StringComparison.Ordinal);
        // The preview listed neither.
        Assert.Contains(
            "skip    /meanwhile/d (it has changed meanwhile)\nskip    /meanwhile/e (it has changed meanwhile)\n", applied.Output,
            StringComparison.Ordinal);
        string[] after = await ReadAsync("/meanwhile/");
        Assert.Equal(["a=old secret", "b=created", "e=created"], after);
    }

    [Fact]
    public async Task Revert_Repeated_WritesNothingUntilItsRevisionIsCompactedAndThenIsRejected()
    {
        await Kv.DeleteAsync(KeyRange.Prefix("/repeat/"), Token);
        ToolResult shown = await RevertAsync("--prefix", "/repeat/"), first = await ApplyAsync(shown);
        long revision = (await Kv.RangeAsync("x", Token)).Header.Revision;

        Assert.Equal(first, await ApplyAsync(shown));
        Assert.Equal(revision, (await Kv.RangeAsync("x", Token)).Header.Revision);

        await Kv.CompactAsync(revision, isPhysical: false, Token);
        Assert.Contains("of --unchanged-since has been compacted", (await ApplyAsync(shown)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Comparison_ItsRevisionIsCompactedMeanwhile_Stops()
    {
        long seen = (await Kv.PutAsync("/overtaken/a", "1", Token)).Header.Revision;
        await Kv.CompactAsync((await Kv.PutAsync("/overtaken/a", "2", Token)).Header.Revision, isPhysical: false, Token);
        var difference = new Difference(new RangePages(Kv, seen, followsCompaction: false), KeyRange.Prefix("/overtaken/"));

        var failure = await Assert.ThrowsAsync<EtcdClientException>(
            () => difference.FindAsync(AsyncEnumerable.Empty<IReadOnlyList<Event>>(), Token).ToListAsync(Token).AsTask());

        Assert.True(failure.Is(EtcdError.Compacted));
    }

    [Fact]
    public async Task Revert_MoreThanOneRequestHolds_PutsAllBack()
    {
        string[] past = await ReadAsync("/many/");
        await Kv.DeleteAsync(KeyRange.Between("/many/0000", "/many/0300"), Token);
        await Task.WhenAll(Enumerable.Range(0, 600).Select(static i => Operation.Put($"/many/{500 + (i / 2):D4}-{i}", "")).Chunk(40)
            .Select(chunk => Kv.TxnAsync(new TxnRequest { Success = { chunk } }, Token)));

        ToolResult result = await RevertAsync("--prefix", "/many/", "--yes");

        Assert.EndsWith("300 created, 0 changed, 600 deleted\n", result.Output, StringComparison.Ordinal);
        Assert.Equal(past, await ReadAsync("/many/"));
    }

    [Fact]
    public async Task Revert_KeyTooLargeToCompare_IsReportedAndTheOthersComeBack()
    {
        await Kv.DeleteAsync(KeyRange.Prefix("/large/"), Token);

        ToolResult result = await RevertAsync("--prefix", "/large/", "--yes");

        Assert.Equal(1, result.Code);
        Assert.Contains("exceeds the cluster's --max-request-bytes", result.Output, StringComparison.Ordinal);
        string[] after = await ReadAsync("/large/");
        Assert.Equal(["small="], after);
    }

    [Fact]
    public async Task Revert_LeasedKeys_KeepTheirLeaseAndComeBackWithAnEndedOneOnlyIfAsked()
    {
        await Kv.DeleteAsync("/leased/alive", Token);
        await cluster.Source.Client.Lease.RevokeAsync(RevertFixture.Ended, Token);

        ToolResult result = await RevertAsync("--prefix", "/leased/", "--yes");

        Assert.Equal(3, result.Code);
        Assert.Contains("skip    /leased/ended (its lease e has ended)", result.Output, StringComparison.Ordinal);
        Assert.Equal(RevertFixture.Alive, Assert.Single((await Kv.RangeAsync(KeyRange.Prefix("/leased/"), Token)).Kvs).Lease);

        await RevertAsync("--prefix", "/leased/", "--yes", "--regrant-leases");

        LeaseTimeToLiveResponse lease = await cluster.Source.Client.Lease.TimeToLiveAsync(RevertFixture.Ended, withKeys: true, Token);
        Assert.Equal((1800, "/leased/ended"), (lease.GrantedTTL, Assert.Single(lease.Keys).ToStringUtf8()));
    }

    [Fact]
    public async Task Revert_MatchAndOnlyMissing_NarrowTheKeys()
    {
        await Kv.DeleteAsync(KeyRange.Between("/chosen/a", "/chosen/c"), Token);
        await Kv.PutAsync("/chosen/c", "new", Token);
        await Kv.PutAsync("/chosen/e", "new", Token);

        await RevertAsync("--all-keys", "--match", "^/chosen/[b-e]", "--only-missing", "--yes");

        string[] after = await ReadAsync("/chosen/");
        Assert.Equal(["b=old secret", "c=new", "d=old secret", "e=new"], after);
    }

    [Theory]
    [InlineData("a --prefix that is not empty", "--prefix", "")]
    [InlineData("a --prefix that is not empty", "--prefix", "/plain/", "--all-keys")]
    [InlineData("--match: Invalid pattern", "--prefix", "/plain/", "--match", "(")]
    [InlineData("is in the future", "--prefix", "/plain/", "--unchanged-since", "99999")]
    [InlineData("the archive has no timeline 9", "--prefix", "/plain/", "--timeline", "9")]
    public async Task Revert_BadRequest_IsRejected(string error, params string[] flags)
    {
        ToolResult result = await RevertAsync([.. flags, "--yes"]);

        Assert.NotEqual(0, result.Code);
        Assert.Equal("", result.Output);
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "and this is cluster")]
    [InlineData(true, "another cluster with the same id")]
    public async Task Revert_OtherCluster_IsRejected(bool hasSameId, string error)
    {
        using var folder = new TempDirectory();
        string peer = $"http://127.0.0.1:{cluster.Source.Server.PeerPort}";
        string[] flags = hasSameId ? ["--initial-advertise-peer-urls", peer, "--initial-cluster", "default=" + peer] : [];
        using var other = EtcdProcess.StartNew(folder, RealTool.RequireEtcd35("etcd"), flags);

        ToolResult result = await RunAsync(other, cluster.Source.Url, "--rev", $"{cluster.Past}", "--all-keys", "--yes");

        Assert.Equal((1, ""), (result.Code, result.Output));
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revert_GosEtcdWithAuthentication_NeedsOnlyTheRightToThePrefix()
    {
        using var source = new ArchivingServer();
        // Go's etcd makes the cluster, so that it can take the data back.
        using var go = new EtcdProcess(RealTool.RequireEtcd35("etcd"), source.Server.DataDirectory, "a", "--bcrypt-cost=4");
        go.Start();
        using (EtcdClient first = ArchivingServer.ClientOf(go))
        {
            await Task.WhenAll("abc".Select(name => first.Kv.PutAsync($"/app/{name}", "old", Token)));
            await AddUserAsync(first.Auth, "root");
            await AddUserAsync(first.Auth, "app");
            await first.Auth.RoleGrantPermissionAsync("app", Permission.Types.Type.Readwrite, KeyRange.Prefix("/app/"), Token);
        }
        go.Stop();
        await source.StartAsync();
        string past = $"--rev={await source.ArchivedAsync()}";
        await source.Client.Kv.DeleteAsync(KeyRange.Between("/app/a", "/app/c"), Token);
        await source.Client.Kv.PutAsync("/app/d", "new", Token);
        await source.Client.Auth.EnableAsync(Token);
        source.Server.Stop();
        go.Start();

        ToolResult denied = await RunAsync(go, source.Url, past, "--prefix=/", "--user=app:password", "--yes");
        ToolResult shown = await RunAsync(go, source.Url, past, "--prefix=/app/", "--user=app:password");
        ToolResult applied = await ApplyAsync(shown, "--password=password");

        Assert.Contains("permission denied", denied.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("password", shown.Output, StringComparison.Ordinal);
        Assert.EndsWith("2 created, 0 changed, 1 deleted\n", applied.Output, StringComparison.Ordinal);
        ToolResult again = await RunAsync(go, source.Url, past, "--prefix=/app/", "--user=app:password");
        Assert.EndsWith("0 to create, 0 to change, 0 to delete\n", again.Output, StringComparison.Ordinal);
    }

    private static async Task AddUserAsync(AuthClient auth, string name)
    {
        await auth.UserAddAsync(name, "password", Token);
        await auth.RoleAddAsync(name, Token);
        await auth.UserGrantRoleAsync(name, name, Token);
    }

    private static Task<ToolResult> RunAsync(EtcdProcess server, params string[] arguments) => Tool.RunAsync(
        ["archive", "revert", "--endpoints", server.Endpoint, "--command-timeout=30s", "--dial-timeout=30s", .. arguments]);

    /// <summary>Runs the command that a preview printed.</summary>
    private static Task<ToolResult> ApplyAsync(ToolResult shown, params string[] more) =>
        Tool.RunAsync([.. shown.Output.TrimEnd().Split('\n')[^1].Trim().Split(' ')[1..], .. more]);

    private Task<ToolResult> RevertAsync(params string[] flags) =>
        RunAsync(cluster.Source.Server, [cluster.Source.Url, "--rev", $"{cluster.Past}", .. flags]);

    private async Task<string[]> ReadAsync(string prefix) =>
    [
        .. (await Kv.RangeAsync(KeyRange.Prefix(prefix), Token)).Kvs
            .Select((KeyValue pair) => $"{pair.Key.ToStringUtf8()[prefix.Length..]}={pair.Value.ToStringUtf8()}"),
    ];
}
