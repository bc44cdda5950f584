using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Etcd.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace Etcdctl.Tests.Real;

/// <summary>A member that archives, with root, and two users who may read and write below /app/.</summary>
public sealed class HistoryFixture : IAsyncLifetime
{
    internal ArchivingServer Source { get; } = new();

    public EtcdClient Root { get; private set; } = null!;

    public EtcdClient Ann { get; private set; } = null!;

    public EtcdClient Bob { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await Source.StartAsync();
        AuthClient auth = Source.Client.Auth;
        await auth.RoleAddAsync("root");
        await auth.RoleAddAsync("app");
        await auth.RoleAddAsync("one");
        await auth.RoleGrantPermissionAsync("app", Permission.Types.Type.Readwrite, KeyRange.Prefix("/app/"));
        await auth.RoleGrantPermissionAsync("one", Permission.Types.Type.Readwrite, KeyRange.One("/app/one"));
        foreach ((string user, string role) in new[] { ("root", "root"), ("ann", "app"), ("bob", "app"), ("cy", "one") })
        {
            await auth.UserAddAsync(user, "password");
            await auth.UserGrantRoleAsync(user, role);
        }
        await auth.EnableAsync();
        (Root, Ann, Bob) = (ClientOf("root"), ClientOf("ann"), ClientOf("bob"));
    }

    public ValueTask DisposeAsync()
    {
        foreach (IDisposable part in new IDisposable[] { Root, Ann, Bob, Source })
            part.Dispose();
        return ValueTask.CompletedTask;
    }

    private EtcdClient ClientOf(string user) => new(new EtcdClientOptions
    {
        Endpoints = [Source.Server.Endpoint],
        Credentials = new EtcdCredentials(user, "password"),
        RequestTimeout = TimeSpan.FromSeconds(30),
    });
}

[SystemTest]
public sealed partial class HistoryTests(HistoryFixture cluster) : IClassFixture<HistoryFixture>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task History_OfAKey_NamesEachChangeWithItsUserAndTime(bool isCompacted)
    {
        string key = $"/app/versions-{isCompacted}";
        DateTimeOffset began = DateTimeOffset.UtcNow;
        await cluster.Ann.Kv.PutAsync(key, "one", Token);
        await cluster.Bob.Kv.PutAsync(key, "two", Token);
        await cluster.Ann.Kv.DeleteAsync(key, Token);
        await cluster.Bob.Kv.PutAsync(key, "three", Token);
        await CompactAsync(isCompacted);

        ToolResult text = await AsAsync("ann", "history", key, "--diff"), json = await AsAsync("ann", "history", key, "-w", "json");

        Assert.Equal((0, ""), (text.Code, text.Complaint));
        string[] expected =
        [
            "by bob", $"  create  {key}", "    + three", "by ann", $"  delete  {key}", "    - two",
            "by bob", $"  change  {key} (version 2)", "    - one", "    + two", "by ann", $"  create  {key}", "    + one",
            "There is no earlier change.",
        ];
        Assert.Equal(expected, Essence(text));
        JsonElement[] changes = ChangesIn(json);
        Assert.Equal(["bob", "ann", "bob", "ann"], changes.Select(static each => each.GetProperty("user").GetString()));
        Assert.All(
            changes, each => Assert.InRange(each.GetProperty("time").GetDateTimeOffset(), began.AddSeconds(-1), DateTimeOffset.UtcNow));
        Assert.DoesNotContain("value", json.Output, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Undo_OfADeletedPrefix_BringsItBackAndLeavesLaterWrites(bool isCompacted)
    {
        string prefix = $"/app/shop-{isCompacted}/";
        foreach (char name in "abc")
            await cluster.Ann.Kv.PutAsync(prefix + name, $"old {name}", Token);
        await cluster.Bob.Kv.DeleteAsync(KeyRange.Prefix(prefix), Token);
        await cluster.Ann.Kv.PutAsync(prefix + "b", "new", Token);
        await cluster.Ann.Kv.PutAsync(prefix + "d", "new", Token);
        await CompactAsync(isCompacted);

        ToolResult history = await AsAsync("ann", "history", "--prefix", prefix);
        ToolResult shown = await RunPrintedAsync(UndoAfter(history, "by bob"));
        ToolResult applied = await RunPrintedAsync(LastLine(shown));

        string[] preview =
        [
            $"create  {prefix}a", "    + old a", $"skip    {prefix}b (a later change has replaced this one)",
            $"create  {prefix}c", "    + old c",
            "2 to create, 0 to change, 0 to delete, 1 skipped",
        ];
        Assert.Equal(preview, shown.Output.Split('\n')[1..7]);
        Assert.Equal(3, applied.Code);
        Assert.DoesNotContain("old", applied.Output, StringComparison.Ordinal);
        Assert.Equal(["old a", "new", "old c", "new"], await ValuesAsync(KeyRange.Prefix(prefix)));
    }

    [Fact]
    public async Task Undo_ByAUserWithOneKey_LeavesALaterWriteOfTheSameValue()
    {
        foreach (string value in new[] { "off", "on", "off", "on" })
            await cluster.Ann.Kv.PutAsync("/app/one", value, Token);
        await CompactAsync(true);
        ToolResult history = await AsAsync("cy", "history", "/app/one", "-w", "json");
        string[] undos = [.. ChangesIn(history).Select(static each => each.GetProperty("undo").GetString()!)];

        ToolResult earlier = await RunPrintedAsync(undos[2] + " --yes");
        string[] between = await ValuesAsync("/app/one");
        ToolResult newest = await RunPrintedAsync(undos[0] + " --yes");

        Assert.Equal((3, 0), (earlier.Code, newest.Code));
        Assert.Equal(["on", "off"], [.. between, .. await ValuesAsync("/app/one")]);
        Assert.Contains("permission denied", (await AsAsync("cy", "history", "--prefix", "/app/one")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Undo_OfARevisionThatLeftTheKeyAlone_Fails()
    {
        long revision = (await cluster.Ann.Kv.PutAsync("/app/meant", "", Token)).Header.Revision;

        ToolResult result = await AsAsync("ann", "archive", "revert", "--key-name=/app/mistyped", $"--undo={revision}", "--yes");

        Assert.Equal(1, result.Code);
        Assert.Contains("has changed none of these keys", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_UsersContendForAKey_AReplayNamesTheWinner()
    {
        await cluster.Ann.Kv.PutAsync("/app/contended", "", Token);
        DeleteRangeResponse[] deletes =
            await Task.WhenAll(cluster.Ann.Kv.DeleteAsync("/app/contended", Token), cluster.Bob.Kv.DeleteAsync("/app/contended", Token));

        ToolResult history = await AsAsync("ann", "history", "/app/contended", "--replay", "--limit=1", "-w", "json");

        Assert.Equal(deletes[0].Deleted == 1 ? "ann" : "bob", ChangesIn(history)[0].GetProperty("user").GetString());
    }

    [Fact]
    public async Task History_UntilATimeInAnOutage_HasTheChangeBeforeIt()
    {
        using var source = new ArchivingServer();
        await source.StartAsync();
        long revision = await source.ArchivedAsync() + 1;
        await source.Client.Kv.PutAsync("k", "", Token);
        source.Server.Kill();
        DateTimeOffset inOutage = DateTimeOffset.UtcNow.AddSeconds(1);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > inOutage.AddSeconds(3), "the clock stands");
        source.Server.Start();
        await source.ArchivedAsync();

        ToolResult history = await RunAsync(source.Server, "history", "k", $"--until={inOutage:O}", "-w", "json");

        Assert.Equal(revision, Assert.Single(ChangesIn(history)).GetProperty("revision").GetInt64());
    }

    [Fact]
    public async Task Undo_OfARevokedLease_NamesTheUserAndGrantsItAgainOnlyIfAsked()
    {
        long lease = (await cluster.Ann.Lease.GrantAsync(600, 0, Token)).ID;
        await cluster.Ann.Kv.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("/app/leased"), Lease = lease }, Token);
        await cluster.Bob.Lease.RevokeAsync(lease, Token);
        string undo = UndoAfter(await AsAsync("ann", "history", "/app/leased"), "by bob, who revoked the lease");

        ToolResult skipped = await RunPrintedAsync(undo + " --yes"), granted = await RunPrintedAsync(undo + " --yes --regrant-leases");

        Assert.Equal((3, 0), (skipped.Code, granted.Code));
        Assert.Equal(600, (await cluster.Ann.Lease.TimeToLiveAsync(lease, withKeys: false, Token)).GrantedTTL);
        Assert.Single(await ValuesAsync("/app/leased"));
    }

    [Fact]
    public async Task History_WithTimesAndALimit_ShowsOnlyThoseChangesAndHowToGoOn()
    {
        List<(long Revision, string Time)> made = [];
        foreach (string value in new[] { "1", "2", "3" })
        {
            await cluster.Ann.Kv.PutAsync("/app/timed", value, Token);
            JsonElement last = ChangesIn(await AsAsync("ann", "history", "/app/timed", "--limit=1", "-w", "json"))[0];
            made.Add((last.GetProperty("revision").GetInt64(), last.GetProperty("time").GetString()!));
            await Wait.UntilAsync(
                () => DateTimeOffset.UtcNow > last.GetProperty("time").GetDateTimeOffset().AddSeconds(2), "the clock stands");
        }
        await CompactAsync(true);

        ToolResult middle = await AsAsync("ann", "history", "/app/timed", "--since", made[1].Time, "--until", made[1].Time, "-w", "json");
        ToolResult first = await AsAsync("ann", "history", "/app/timed", "--limit=2");
        ToolResult rest = await AsAsync("ann", "history", "/app/timed", RevisionFlag().Match(LastLine(first)).Value, "-w", "json");
        string before =
            DateTimeOffset.Parse(made[1].Time, CultureInfo.InvariantCulture).AddSeconds(1).ToString("O", CultureInfo.InvariantCulture);
        ToolResult reverted = await AsAsync("ann", "archive", "revert", "--key-name=/app/timed", "--at", before, "--yes");

        Assert.Equal(made[1].Revision, Assert.Single(ChangesIn(middle)).GetProperty("revision").GetInt64());
        Assert.Equal(made[0].Revision, Assert.Single(ChangesIn(rest)).GetProperty("revision").GetInt64());
        Assert.True(reverted.Code == 0, reverted.Error);
        Assert.Equal(["2"], await ValuesAsync("/app/timed"));
    }

    [Fact]
    public async Task History_ARevisionWithManyKeys_CountsThemAndIsUndoneWhole()
    {
        const int Keys = 2500;
        IEnumerable<RequestOp> puts = Enumerable.Range(0, Keys).Select(static i => Operation.Put($"/app/many/{i}", new string('v', 500)));
        foreach (RequestOp[] chunk in puts.Chunk(100))
            await cluster.Ann.Kv.TxnAsync(new TxnRequest { Success = { chunk } }, Token);
        await cluster.Bob.Kv.DeleteAsync(KeyRange.Prefix("/app/many/"), Token);
        await CompactAsync(true);

        ToolResult history = await AsAsync("ann", "history", "--prefix", "/app/many/", "--limit=1", "--diff");
        ToolResult applied = await RunPrintedAsync(UndoAfter(history, "by bob") + " --yes");

        Assert.Contains($"  and {Keys - 20} more keys\n", history.Output, StringComparison.Ordinal);
        Assert.EndsWith($"{Keys} created, 0 changed, 0 deleted\n", applied.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task History_WithoutAnArchive_ShowsTheStoreAndWhereThatEnds(bool isGo)
    {
        using var folder = new TempDirectory();
        using var server = EtcdProcess.StartNew(folder, isGo ? RealTool.RequireEtcd35("etcd") : EtcdProgram.Ours);
        using EtcdClient client = ArchivingServer.ClientOf(server);
        foreach (string key in new[] { "/a", "/a", "/b", "/a" })
            await client.Kv.PutAsync(key, "old", Token);
        await client.Kv.CompactAsync(4, isPhysical: true, Token);
        await client.Kv.DeleteAsync("/b", Token);
        await client.Kv.PutAsync("other", "", Token);

        ToolResult history = await RunAsync(server, "history", "--prefix", "/");
        ToolResult undone = await Tool.RunAsync([.. UndoAfter(history, "revision 6").Split(' ')[1..], "--yes"]);
        ToolResult tooOld = await RunAsync(server, "archive", "revert", "--prefix=/", "--undo=4");
        ToolResult timed = await RunAsync(server, "history", "/a", "--since=1h ago");

        string[] lines = [.. history.Output.TrimEnd().Split('\n').Where(static line => !line.Contains("undo:", StringComparison.Ordinal))];
        string[] stored =
        [
            "revision 6  time unknown  user unknown", "  delete  /b", "revision 5  time unknown  user unknown", "  change  /a (version 3)",
        ];
        Assert.Equal(stored, lines[..4]);
        Assert.StartsWith("The changes up to revision 4 are unknown: they are compacted, and ", lines[4], StringComparison.Ordinal);
        Assert.Equal(["  create  /b", "  change  /a (version 2)"], [lines[6], lines[8]]);
        Assert.Equal("Nothing else is known up to revision 4.", lines[^1]);
        Assert.DoesNotContain("undo:", (await RunAsync(server, "history", "/a", "--rev=3")).Output, StringComparison.Ordinal);
        Assert.Equal((0, 0, 1, 1), (history.Code, undone.Code, tooOld.Code, timed.Code));
        Assert.Equal("old", await client.Kv.GetStringAsync("/b", Token));
        Assert.Contains("the state before revision 4 is compacted", tooOld.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_ASegmentIsDamaged_NamesTheGapAndGoesOnBeforeIt()
    {
        using var source = new ArchivingServer();
        await source.StartAsync();
        await source.Client.Kv.PutAsync("k", "1", Token);
        await source.ArchivedAsync();
        await source.Client.Kv.PutAsync("k", "2", Token);
        await source.ArchivedAsync();
        string damaged = Directory.GetFiles(Path.Combine(source.Archive, "timeline-0001", "log"), "*", SearchOption.AllDirectories).Max()!;
        await source.Client.Kv.DeleteAsync("k", Token);
        await source.Client.Kv.CompactAsync(await source.ArchivedAsync(), isPhysical: true, Token);
        File.SetAttributes(damaged, FileAttributes.Normal);
        await File.AppendAllTextAsync(damaged, "damage", Token);

        ToolResult history = await RunAsync(source.Server, "history", "k", "--diff");

        Assert.Equal(3, history.Code);
        Assert.Contains(Path.GetFileName(damaged), history.Output, StringComparison.Ordinal);
        Assert.Equal(["without a user", "  create  k", "    + 1", "There is no earlier change."], Essence(history)[^4..]);
    }

    [GeneratedRegex(@"^revision \d+  \d{4}-\d\d-\d\d \d\d:\d\d:\d\d [+-]\d\d:\d\d  ")]
    private static partial Regex RevisionAndTime();

    [GeneratedRegex(@"--rev=\d+")]
    private static partial Regex RevisionFlag();

    /// <summary>The lines without revisions, times and commands.</summary>
    private static string[] Essence(ToolResult result) =>
    [
        .. result.Output.TrimEnd().Split('\n').Where(static line => !line.StartsWith("  undo: ", StringComparison.Ordinal))
            .Select(static line => RevisionAndTime().Replace(line, "")),
    ];

    private static JsonElement[] ChangesIn(ToolResult result)
    {
        Assert.True(result.Code == 0, result.Error);
        return [.. JsonElement.Parse(result.Output).GetProperty("changes").EnumerateArray()];
    }

    private static string LastLine(ToolResult result) => result.Output.TrimEnd().Split('\n')[^1].Trim();

    private static string UndoAfter(ToolResult history, string text)
    {
        Assert.Contains(text, history.Output, StringComparison.Ordinal);
        return history.Output[history.Output.IndexOf(text, StringComparison.Ordinal)..].Split("  undo: ")[1].Split('\n')[0];
    }

    private static Task<ToolResult> RunPrintedAsync(string command) => Tool.RunAsync([.. command.Split(' ')[1..], "--password=password"]);

    private static Task<ToolResult> RunAsync(EtcdProcess server, params string[] arguments) =>
        Tool.RunAsync([.. arguments, "--endpoints", server.Endpoint, "--command-timeout=30s", "--dial-timeout=30s"]);

    private Task<ToolResult> AsAsync(string user, params string[] arguments) =>
        RunAsync(cluster.Source.Server, [.. arguments, $"--user={user}:password"]);

    private async Task CompactAsync(bool isWanted)
    {
        long revision = (await cluster.Root.Kv.PutAsync("other", "", Token)).Header.Revision;
        if (isWanted)
            await cluster.Root.Kv.CompactAsync(revision, isPhysical: true, Token);
    }

    private async Task<string[]> ValuesAsync(KeyRange range) =>
        [.. (await cluster.Root.Kv.RangeAsync(range, Token)).Kvs.Select(static pair => pair.Value.ToStringUtf8())];
}
