using Etcd.Archive;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Archive.Stores;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Raft;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.TestKit;
using Etcdutl.Tests.Archive;
using Google.Protobuf;

namespace Etcdutl.Tests.Recover;

/// <summary>A recovery uses the newest data that it can find, or stops and changes nothing.</summary>
[Collection(StaleSurvivor.Name)]
[SystemTest]
public sealed class RecoverArchiveTests(StaleSurvivor lost) : IDisposable
{
    private readonly TempDirectory _folder = new();

    private string Data { get => field ??= StaleSurvivor.Copy(lost.Stale, _folder.Combine("data")); set; }

    /// <summary>A copy of the archive, because a recovery writes its fence there.</summary>
    private string Url => field ??= "file://" + StaleSurvivor.Copy(lost.Archive, _folder.Combine("own-archive"));

    private string EarlyUrl => field ??= "file://" + StaleSurvivor.Copy(lost.EarlyArchive, _folder.Combine("early-archive"));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("--config-file", "data-dir: {data}\narchive-url: {url}\n")]
    [InlineData("--env-file", "ETCD_DATA_DIR={data}\nETCD_ARCHIVE_URL={url}\n")]
    [InlineData("--unit", "[Service]\nExecStart=/usr/bin/etcd --data-dir {data} --archive-url {url}\n")]
    public async Task Recover_TheArchiveOfItsSettingsIsAhead_TakesItsWrites(string flag, string text)
    {
        string settings = _folder.Combine("etcd.service");
        File.WriteAllText(
            settings, text.Replace("{data}", Data, StringComparison.Ordinal).Replace("{url}", Url, StringComparison.Ordinal));

        string said = (await Tool.RunAsync("recover", flag, settings, "--yes")).Succeeded().Output;

        Assert.DoesNotContain("no recovery is needed", said, StringComparison.Ordinal);
        Assert.True(await HasLateKeyAsync());
    }

    [Fact]
    public async Task Recover_ALongerLogThatALaterLeaderReplaced_TakesTheArchive()
    {
        AppendEmptyEntries(commits: false);

        (await Tool.RunAsync(new Dictionary<string, string> { ["ETCD_ARCHIVE_URL"] = Url }, "recover", Data, "--yes")).Succeeded();

        Assert.True(await HasLateKeyAsync());
    }

    [Fact]
    public async Task Recover_TheSurvivorIsAhead_KeepsItsWrites()
    {
        Data = StaleSurvivor.Copy(lost.Fresh, _folder.Combine("data"));

        await RecoverAsync("has no write that this survivor lacks", "--archive-url", EarlyUrl);

        Assert.True(await HasLateKeyAsync());
    }

    [Fact]
    public async Task Recover_ACopy_NeitherReadsTheArchiveNorClaimsIt()
    {
        await RecoverAsync("stays the original's", "--copy", "--archive-url", Url);

        Assert.False(await HasLateKeyAsync());
        Assert.False(File.Exists(Path.Combine(Data, "member", Claim.FileName)));
    }

    [Fact]
    public async Task Recover_TheArchiveCannotBeUsed_StopsUntilItIsIgnored()
    {
        string damaged = StaleSurvivor.Copy(lost.Archive, _folder.Combine("damaged"));
        Array.ForEach(RecordedArchive.Objects(damaged, "parts"), RecordedArchive.Alter);

        await AssertStopsAsync("cannot be read", $"--archive-url=file://{_folder.Combine("missing")}");
        await AssertStopsAsync("is mounted. To go on", $"--archive-url=file://{_folder.Combine("missing")}");
        await AssertStopsAsync("is empty", $"--archive-url=file://{Directory.CreateDirectory(_folder.Combine("empty")).FullName}");
        await AssertStopsAsync("was altered", $"--archive-url=file://{damaged}");
        await AssertStopsAsync("has no timeline 7", "--archive-url", Url, "--timeline=7");
        AppendEmptyEntries(commits: true);
        await AssertStopsAsync("have different writes", "--archive-url", Url);
        await AssertStopsAsync("add --copy", "--archive-url", Url);

        await RecoverAsync("not compared", "--ignore-archive");
        Assert.False(await HasLateKeyAsync());
    }

    [Fact]
    public async Task Recover_TheArchivesEndIsDamaged_Stops()
    {
        string copy = StaleSurvivor.Copy(lost.Archive, _folder.Combine("archive"));
        File.WriteAllText(RecordedArchive.Objects(copy, "log")[^1], "torn");

        await AssertStopsAsync(RecordedArchive.Objects(copy, "log")[^1], "--archive-url", "file://" + copy);
    }

    [Fact]
    public async Task Recover_AfterAnInterruptedOne_PutsTheOldDataBackOnlyWithConsent()
    {
        Directory.Move(Path.Combine(Data, "member"), Path.Combine(Data, "member.before-restore-20260101T000000Z"));
        Directory.CreateDirectory(Path.Combine(Data, "member.restoring"));

        Assert.Contains("was interrupted", (await Tool.RunAsync("recover", Data)).Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(Data, "member")));
        await RecoverAsync("Recovered revision", "--archive-url", Url);

        Assert.True(await HasLateKeyAsync());
    }

    [Fact]
    public async Task Recover_NoLogCanBeRead_NamesTheRestoreOfTheDatabase()
    {
        foreach (string file in Directory.GetFiles(Path.Combine(Data, "member/wal"), "*.wal"))
            File.WriteAllText(file, "not a log");
        string[] before = RecoverCommandTests.Listing(Data);

        ToolResult result = await Tool.RunAsync("recover", Data, "--yes");

        Assert.Contains("etcdutl restore DATA-DIR/member/snap/db", result.Error, StringComparison.Ordinal);
        Assert.Equal(before, RecoverCommandTests.Listing(Data));
    }

    [Fact]
    public async Task Recover_TheArchiveHasALaterTimeline_StopsUntilOneIsNamed()
    {
        string url = await BeginOtherTimelineAsync(StaleSurvivor.Copy(lost.Archive, _folder.Combine("archive")));

        await AssertStopsAsync($"etcdutl restore {url} --timeline 2", "--archive-url", url);
        await RecoverAsync("raised to 4000000000", "--archive-url", url, "--timeline=1");

        Assert.True(await HasLateKeyAsync());
    }

    [Fact]
    public async Task Recover_TheArchiveIsAnotherClusters_NeverGetsAClaimOnIt()
    {
        string url = await BeginOtherTimelineAsync(Directory.CreateDirectory(_folder.Combine("archive")).FullName);
        string claim = Path.Combine(Data, "member", Claim.FileName);

        await AssertStopsAsync("holds the archive of another cluster", "--archive-url", url);
        File.Delete(claim);
        await RecoverAsync("will not write to it", "--archive-url", url);

        Assert.False(File.Exists(claim));
    }

    [Fact]
    public async Task Restore_NewerDataIsInTheArchiveOrInTheMember_StopsUntilItIsDiscarded()
    {
        string fresh = StaleSurvivor.Copy(lost.Fresh, _folder.Combine("fresh"));
        var variables = new Dictionary<string, string> { ["ETCD_ARCHIVE_URL"] = Url, ["ETCD_DATA_DIR"] = _folder.Combine("new") };
        string[] snapshot = ["restore", $"{Data}/member/snap/db", "--skip-hash-check"];
        string[] archive = ["restore", EarlyUrl, "--data-dir", fresh];
        string[] before = RecoverCommandTests.Listing(fresh);

        ToolResult ofSnapshot = await Tool.RunAsync(variables, snapshot), ofArchive = await Tool.RunAsync(archive);

        Assert.Equal((1, 1), (ofSnapshot.ExitCode, ofArchive.ExitCode));
        Assert.Matches($"(?s)the archive {Url} at revision 3.*--discard-later-writes", ofSnapshot.Error);
        Assert.Matches("(?s)old data at revision 3.*--discard-later-writes", ofArchive.Error);
        Assert.Equal(before, RecoverCommandTests.Listing(fresh));
        (await Tool.RunAsync([.. archive, "--discard-later-writes"])).Succeeded();
        ofSnapshot = await Tool.RunAsync(variables, [.. snapshot, "--discard-later-writes"]);
        Assert.Contains("fence     set for timeline 1", ofSnapshot.Succeeded().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_OnlyTheOldLogHasALaterWrite_Stops()
    {
        // An InternalRaftRequest that puts the key "k".
        RecoverCommandTests.Append(Data, true, [new Entry(0, 0, EntryType.Normal, new byte[] { 0x22, 3, 0x0a, 1, (byte)'k' })]);

        ToolResult result = await Tool.RunAsync("restore", EarlyUrl, "--data-dir", Data);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("old log has later writes (1)", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_TheTimelineIsFenced_StopsUntilItIsNamed()
    {
        using IObjectStore store = ObjectStores.Open("file://" + StaleSurvivor.Copy(lost.Archive, _folder.Combine("archive")));
        CancellationToken token = TestContext.Current.CancellationToken;
        await Fences.WriteAsync((await Timeline.ReadAllAsync(store, token))[0], "f1", "d", Keyring.None, token);

        await AssertStopsAsync("is fenced", "--archive-url", store.Url);
        await RecoverAsync("from the archive", "--archive-url", store.Url, "--timeline=1");
    }

    [Fact]
    public async Task Recover_FencesTheOldCluster_OnlyAfterTheConfirmation()
    {
        string archive = StaleSurvivor.Copy(lost.Archive, _folder.Combine("archive"));
        string fence = Path.Combine(archive, new ObjectNames(1).Fence);
        await Tool.RunAsync("recover", Data, $"--archive-url=file://{archive}");
        Assert.False(File.Exists(fence));

        await RecoverAsync("fence     set for timeline 1", $"--archive-url=file://{archive}");

        Assert.True(File.Exists(fence));
        Assert.Equal("1-fenced", Claim.Read(RealFileSystem.Instance, Path.Combine(Data, "member"))?.After);
    }

    [Fact]
    public async Task Recover_IgnoringTheArchive_StillFences_OrStopsUntilItIsToldNotTo()
    {
        string missing = $"--archive-url=file://{_folder.Combine("missing")}";
        ToolResult unfenced = await Tool.RunAsync("recover", Data, "--yes", "--ignore-archive", missing);
        Assert.Equal(1, unfenced.ExitCode);
        Assert.Contains("--no-fence", unfenced.Error, StringComparison.Ordinal);

        await RecoverAsync("fence     set for timeline 1", "--ignore-archive", "--archive-url", Url);

        Assert.False(await HasLateKeyAsync());
        await RecoverAsync("Recovered revision", "--ignore-archive", "--no-fence", missing);
    }

    [Fact]
    public async Task Recover_AfterItsOwnFence_CanBeRepeated()
    {
        await RecoverAsync("fence     set for timeline 1", "--archive-url", Url);
        Data = StaleSurvivor.Copy(lost.Stale, _folder.Combine("as-before"));

        await RecoverAsync("fence     set for timeline 1", "--archive-url", Url);
    }

    [Theory]
    [InlineData("--copy", "--fence cannot be used with")]
    [InlineData("--no-fence", "--fence cannot be used with")]
    [InlineData("--archive-url=", "--fence needs the archive")]
    public async Task Recover_WithFenceAndNoArchive_ChangesNothing(string flag, string reason)
    {
        string[] before = RecoverCommandTests.Listing(Data);

        ToolResult result = await Tool.RunAsync("recover", Data, "--yes", "--fence", flag);

        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.Equal(before, RecoverCommandTests.Listing(Data));
    }

    [Fact]
    public async Task Recover_WithoutTheArchive_WarnsOfAFenceAndOfRemovedClients()
    {
        using (ReplayedState state = OpenWithUser("app", out ulong clusterId))
            state.Auth.AddRole(new FenceRoles(clusterId).Fenced("f1"));

        ToolResult preview = await Tool.RunAsync("recover", Data, "--ignore-archive");

        Assert.Matches("(?s)repeat each later `etcdctl client remove`.*warning    this cluster is fenced", preview.Output);
        Assert.Contains("add --copy", (await Tool.RunAsync("recover", Data, "--ignore-archive", "--yes")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Restore_AClientThatOnlyTheRestoredTimelineRemoved_StaysRemoved()
    {
        const string Role = "client:bad:0123456789abcdef";
        using ReplayedState state = OpenWithUser("bad", out _);
        state.Auth.AddRole(Role);
        state.Auth.GrantRole("bad", Role);

        var later = LaterClients.Apply(state.Auth, own: new(), successor: new() { Users = { "bad" }, ClientRoles = { Role } })!;

        Assert.Equal(["bad"], later.Removed);
        Assert.False(state.Auth.Current.Roles.ContainsKey(Role));
    }

    /// <param name="own">The hash at the end of the restored timeline; null if its set-up is not after the restored moment.</param>
    /// <param name="successor">The hash in a later timeline; null if there is none.</param>
    [Theory]
    [InlineData("next", null, "next")]
    [InlineData("next", "next", "next")]
    [InlineData("next", "restored", "next")]
    [InlineData(null, "restored", "restored")]
    [InlineData("next", "unknown", "")]
    [InlineData("restored", "unknown", "")]
    [InlineData(null, "unknown", "")]
    public void Restore_PasswordsOfTwoTimelines_KeepsOnlyOneThatIsSurelyTheLast(string? own, string? successor, string kept)
    {
        using ReplayedState state = OpenWithUser("app", out _);
        Assert.Null(state.Auth.AddUser(new() { Name = "eve", HashedPassword = Convert.ToBase64String("restored"u8) }, salt: default));

        var later = LaterClients.Apply(state.Auth, SetupWith(own), SetupWith(successor))!;

        Assert.Equal(kept, state.Auth.Current.Users["eve"].Password.ToStringUtf8());
        Assert.Equal(kept == "next" ? ["eve"] : [], later.WithLaterPassword);
        Assert.Equal(kept == "" ? ["eve"] : [], later.WithoutPassword);

        static ArchivedSetup? SetupWith(string? hash) =>
            hash is null ? null : new() { Users = { "app", "eve" }, PasswordHashes = { ["eve"] = ByteString.CopyFromUtf8(hash) } };
    }

    private static async Task<string> BeginOtherTimelineAsync(string folder)
    {
        using IObjectStore store = ObjectStores.Open("file://" + folder);
        var writer = new ObjectWriter(store);
        var mark = new Mark(10, 2_000_000_005, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow);
        await writer.CreateAsync(new ObjectNames(2).Segment(1), SegmentChain.Begin(2, 1, 1, mark, ""), default, CancellationToken.None);
        return store.Url;
    }

    private ReplayedState OpenWithUser(string name, out ulong clusterId)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var directory = SurvivorDirectory.Read(RealFileSystem.Instance, Data, "", Keyring.None, token);
        StoppedMember log = directory.ReadLogAgain();
        clusterId = directory.Survivor!.ClusterId;
        ReplayedState state = new MemberReplay(RealFileSystem.Instance, directory.Database, Keyring.None, TimeProvider.System)
            .Run(log.Start.Index, log.Snapshot?.Data ?? default, log.Entries, token);
        Assert.Null(state.Auth.AddUser(new() { Name = name, Options = new() { NoPassword = true } }, salt: default));
        return state;
    }

    private void AppendEmptyEntries(bool commits) =>
        RecoverCommandTests.Append(Data, commits, [.. Enumerable.Repeat(new Entry(0, 0, EntryType.Normal, Array.Empty<byte>()), 50)]);

    private async Task<bool> HasLateKeyAsync() =>
        (await Tool.RunAsync("dump", "db", Data, "key")).Succeeded().Output.Contains(StaleSurvivor.LateKey, StringComparison.Ordinal);

    private async Task RecoverAsync(string said, params string[] flags) =>
        Assert.Contains(said, (await Tool.RunAsync(["recover", Data, "--yes", .. flags])).Succeeded().Output, StringComparison.Ordinal);

    private async Task AssertStopsAsync(string reason, params string[] flags)
    {
        string[] before = RecoverCommandTests.Listing(Data);
        ToolResult result = await Tool.RunAsync(["recover", Data, "--yes", .. flags]);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.Contains("--ignore-archive", result.Error, StringComparison.Ordinal);
        Assert.Equal(before, RecoverCommandTests.Listing(Data));
    }
}
