using System.Text;
using System.Text.Json.Nodes;
using Etcd.Archive.Format;
using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Etcd.Wal;
using Google.Protobuf;

namespace Etcdutl.Tests.Recover;

/// <summary>On directories that Go's etcd has written.</summary>
[Collection(Tool.Servers)]
public sealed class RecoverCommandTests : IDisposable
{
    private static readonly Lazy<Dictionary<string, byte[]>> s_cluster = new(static () => SmallGolden.Read("v35-cluster3"));

    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, SystemTest]
    [InlineData("v34-crash")]
    [InlineData("v37-mixed")]
    public async Task Recover_OneSurvivor_ServesAllItsKeysAtARaisedRevision(string set)
    {
        string data = Golden.Unpack(set, _folder.Path);
        JsonNode expected = GoldenServer.Expected(set);
        (await Tool.RunAsync("recover", data, "--yes")).Succeeded();

        using var server = new EtcdProcess(EtcdProgram.Ours, data, "m1");
        server.Start();
        JsonNode all = server.Ctl.Json("get", "", "--from-key");
        Assert.Equal(2_000_000_000, (long)all["header"]!["revision"]!);
        Assert.Equal(
            expected["kvs"]!.AsArray().Select(static pair => $"{pair!["key_b64"]} {pair["value_b64"]} {pair["mod_revision"]}"),
            all["kvs"]!.AsArray().Select(static pair => $"{pair!["key"]} {pair["value"]} {pair["mod_revision"]}"));
        Assert.Contains("compacted", server.Ctl.Try("get", "a", "--rev", "2").Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_InTheChartsJob_PrintsTheCommandThatRecordsTheNewCluster()
    {
        (string m1, _, _) = Cluster();
        var variables = new Dictionary<string, string> { ["STATEFULSET_RECORD"] = "shop/etcd-cluster" };

        string said = (await Tool.RunAsync(variables, "recover", m1, "--yes")).Succeeded().Output;

        string patch = $$$"""{"stringData":{"cluster-id":"{{{Read(m1).Survivor!.ClusterId:x}}}"}}""";
        Assert.Contains($"  kubectl patch secret etcd-cluster --namespace shop -p '{patch}'\n", said, StringComparison.Ordinal);
        Assert.DoesNotContain("member add", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_WithWait_BeginsWhenTheMemberHasStopped()
    {
        (string m1, _, _) = Cluster();
        using IFile database = RealFileSystem.Instance.OpenFile(Path.Combine(m1, "member", "snap", "db"), FileOpenMode.Read);
        Assert.True(database.TryLock(FileLockKind.FlockExclusive));

        var recovery = Tool.RunAsync("recover", m1, "--yes", "--wait");
        await Task.WhenAny(recovery, Task.Delay(500, TestContext.Current.CancellationToken));
        Assert.False(recovery.IsCompleted);
        database.Dispose();

        Assert.Contains("Recovered revision", (await recovery).Succeeded().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_InTheJobForBitnamisCharts_PrintsTheStepsForPods()
    {
        (string m1, _, _) = Cluster();
        var variables = new Dictionary<string, string> { ["STATEFULSET_RECORD"] = "none" };

        string said = (await Tool.RunAsync(variables, "recover", m1, "--yes")).Succeeded().Output;

        Assert.Contains("Delete the volume claims of all other pods", said, StringComparison.Ordinal);
        Assert.DoesNotContain("member add", said, StringComparison.Ordinal);
    }

    [Fact, SystemTest]
    public async Task Recover_OneHasAnUncommittedWrite_KeepsItInANewClusterThatGoRuns()
    {
        (string m1, string m2, _) = Cluster();
        AppendPut(m2, "late");
        Survivor before = Read(m2).Survivor!;
        string[] other = Listing(m1), old = Listing(Path.Combine(m2, "member"));

        string said = (await Tool.RunAsync("recover", m1, m2, "--yes")).Succeeded().Output;

        Assert.Contains("m2 has the freshest log", said, StringComparison.Ordinal);
        Assert.Contains("after its committed index", said, StringComparison.Ordinal);
        Assert.Contains("etcdctl member add m3 --learner --peer-urls http", said, StringComparison.Ordinal);
        Assert.Equal(other, Listing(m1));
        Assert.Equal(old, Listing(Directory.GetDirectories(m2, "member.before-*").Single()));
        Survivor after = Read(m2).Survivor!;
        Assert.Equal(before.MemberId, after.MemberId);
        Assert.NotEqual(before.ClusterId, after.ClusterId);
        string removed = (await Tool.RunAsync("iterate-bucket", m2, "members_removed")).Output;
        Assert.Contains($"{Read(m1).Survivor!.MemberId:x}", removed, StringComparison.Ordinal);
        await AssertRejectedAsync("is of cluster", "recover", m1, m2, "--yes");
        // A restore keeps them, so the certificates of removed members stay invalid.
        string restored = m2 + "-restored";
        (await Tool.RunAsync(
            "restore", Path.Combine(m2, "member", "snap", "db"), "--skip-hash-check", "--name=m2", $"--data-dir={restored}")).Succeeded();
        Assert.Equal(removed, (await Tool.RunAsync("iterate-bucket", restored, "members_removed")).Output);

        using var server = new EtcdProcess(RealTool.RequireEtcd35("etcd"), m2, "m2");
        server.Start();
        Assert.Equal("late\n1\n", server.Ctl.Run("get", "late"));
        Assert.Single(server.Ctl.Json("member", "list")["members"]!.AsArray());
        await AssertRejectedAsync("the member is running", "recover", m2, "--yes");
    }

    [Theory]
    [InlineData(null, "no terminal to ask")]
    [InlineData("no\n", "nothing was changed")]
    [InlineData("", "nothing was changed")]
    public async Task Recover_NotConfirmed_SaysWhatIsUncertainAndChangesNothing(string? typed, string reason)
    {
        (string m1, _, _) = Cluster();
        string[] before = Listing(_folder.Path);

        ToolResult result = typed is null ? await Tool.RunAsync("recover", m1) : await Tool.TypeAsync(typed, "recover", m1);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.Matches("uncertain  m[23], m[23] may have committed writes", result.Output);
        Assert.Equal(before, Listing(_folder.Path));
    }

    [Fact]
    public async Task Recover_FresherSummary_NamesTheCommandForThatMachine()
    {
        (string m1, string m2, _) = Cluster();
        AppendPut(m2, "late");
        string summary = (await Tool.RunAsync("recover", "--summary", "--data-dir", m2)).Succeeded().Output.Trim();

        string hint = await AssertRejectedAsync("m2 has the freshest log", "recover", "--data-dir", m1, summary, "--yes");

        string[] words = hint[hint.IndexOf("etcdutl recover", StringComparison.Ordinal)..].Trim().Split(' ')[1..];
        ToolResult there = (await Tool.TypeAsync("yes\n", [.. words, "--data-dir", m2])).Succeeded();
        Assert.Contains("lost       no acknowledged write", there.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_SettingsAndAFresherCopy_PutsItsDataIntoThisMember()
    {
        (string m1, string m2, _) = Cluster();
        AppendPut(m2, "late");
        string wal = _folder.Combine("wal"), settings = _folder.Combine("etcd.yaml");
        Directory.Move(Path.Combine(m1, "member", "wal"), wal);
        File.WriteAllText(settings, $"name: m1\ndata-dir: {m1}\nwal-dir: {wal}\nca-dir: /ca\n");
        ulong id = Read(m1, wal).Survivor!.MemberId;
        string[] copy = Listing(m2);

        string said = (await Tool.RunAsync("recover", "--config-file", settings, m2, "--yes")).Succeeded().Output;

        Assert.Contains($"etcd --config-file {PosixShell.Quote(settings)}\n", said, StringComparison.Ordinal);
        Assert.Contains("etcdctl member invite m2\n", said, StringComparison.Ordinal);
        Assert.Equal((id, "m1"), (Read(m1, wal).Survivor!.MemberId, Read(m1, wal).Survivor!.Name));
        Assert.Contains("late", (await Tool.RunAsync("dump", "db", m1, "key")).Output, StringComparison.Ordinal);
        Assert.Equal(copy, Listing(m2));
    }

    [Theory]
    [InlineData("db")]
    [InlineData("*.snap")]
    public async Task Recover_TheFreshestIsDamaged_TakesAnotherAndSaysWhatIsLost(string files)
    {
        (string m1, string m2, _) = Cluster();
        AppendPut(m2, "late");
        foreach (string file in Directory.GetFiles(Path.Combine(m2, "member", "snap"), files))
            File.WriteAllBytes(file, [.. File.ReadAllBytes(file).Select(static (value, at) => at > 20 ? (byte)0x55 : value)]);
        string[] damaged = Listing(m2);
        await AssertRejectedAsync("add --discard-later-writes", "recover", m1, m2, "--yes");

        ToolResult result = (await Tool.RunAsync("recover", m1, m2, "--yes", "--discard-later-writes")).Succeeded();

        Assert.StartsWith($"warning: {m2} ", result.Error, StringComparison.Ordinal);
        Assert.Contains("m1 has the freshest log", result.Output, StringComparison.Ordinal);
        Assert.Matches("lost       [0-9]+ entr(y|ies) that only", result.Output);
        Assert.DoesNotContain("no acknowledged write", result.Output, StringComparison.Ordinal);
        Assert.Equal(damaged, Listing(m2));
    }

    [Fact]
    public async Task Recover_ASurvivorsLogCannotBeRead_NeedsTheFlag()
    {
        (string m1, string m2, _) = Cluster();
        foreach (string file in Directory.GetFiles(Path.Combine(m2, "member", "wal"), "*.wal"))
            File.WriteAllText(file, "not a log");

        await AssertRejectedAsync("its log cannot be read; it has revision", "recover", m1, m2, "--yes");
        (await Tool.RunAsync("recover", m1, m2, "--yes", "--discard-later-writes")).Succeeded();
    }

    [Fact]
    public void Read_OneBitOfAValueIsFlipped_IsDamagedByItsChecksums()
    {
        string member = Path.Combine(Cluster().M1, "member"), path = Path.Combine(member, "snap", "db");
        byte[] value = Encoding.ASCII.GetBytes(new string('v', 20_000));
        var options = new BoltOptions { ChecksumPath = Path.Combine(member, "checksums"), InitialMapBytes = 0 };
        using (BoltDatabase database = BoltDatabase.Open(RealFileSystem.Instance, path, options))
        {
            using BoltWriteTransaction transaction = database.BeginWrite();
            transaction.CreateBucket("large"u8).Put("key"u8, value);
            transaction.Commit();
        }
        Assert.Null(Read(Path.GetDirectoryName(member)!).Damage);

        byte[] file = File.ReadAllBytes(path);
        file[file.AsSpan().IndexOf(value) + 15_000] ^= 1;
        File.WriteAllBytes(path, file);

        Assert.True(Read(Path.GetDirectoryName(member)!).Survivor!.IsDamaged);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Survivor_WithoutSnapFiles_IsDamagedIfItHasHeldV2Keys(bool hasV2Keys)
    {
        (string m1, _, _) = Cluster();
        Array.ForEach(Directory.GetFiles(Path.Combine(m1, "member", "snap"), "*.snap"), File.Delete);
        if (hasV2Keys)
            File.WriteAllText(Path.Combine(m1, "member", "has-v2-keys"), "");
        Assert.Equal(hasV2Keys, Read(m1).Survivor!.IsDamaged);
    }

    [Theory]
    [InlineData("needs-repair", "warning: ")]
    [InlineData("lost-entries", "uncertain  ")]
    public async Task Recover_AMemberHasMarkedItsDamage_IsNotTrusted(string mark, string said)
    {
        (string m1, string m2, _) = Cluster();
        File.WriteAllText(Path.Combine(m2, "member", mark), "");
        ToolResult summary = await Tool.RunAsync("recover", "--summary", m2), result = await Tool.RunAsync("recover", m1, summary.Output);
        Assert.Contains(said, summary.Error + result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_FromARemovedMember_Warns()
    {
        (string m1, string m2, _) = Cluster();
        var removal = new ConfChange(0, ConfChangeType.RemoveNode, Read(m1).Survivor!.MemberId, Array.Empty<byte>());
        Append(m1, commits: true, new Entry(0, 0, EntryType.ConfChange, ConfChangeCodec.Encode(removal, WireDialect.Gogo)));

        ToolResult result = await Tool.RunAsync("recover", $"--data-dir={m1}", "--name=m1", "--initial-advertise-peer-urls=http://m1:1");

        Assert.Contains("since its removal", result.Output, StringComparison.Ordinal);
        Assert.DoesNotMatch("removal|archive", (await Tool.RunAsync("recover", m2)).Output);
    }

    [Fact]
    public async Task Recover_AMemberHasNoName_DoesNotUseItsIdAsOne()
    {
        (string m1, _, _) = Cluster();
        var addition = new ConfChange(0, ConfChangeType.AddNode, 4, """{"id":4,"peerURLs":["http://d:1"]}"""u8.ToArray());
        Append(m1, commits: true, new Entry(0, 0, EntryType.ConfChange, ConfChangeCodec.Encode(addition, WireDialect.Gogo)));

        string said = (await Tool.RunAsync("recover", m1, "--yes")).Succeeded().Output;

        Assert.Contains("member add NAME --learner --peer-urls http://d:1 ", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_TheArchivesUrlIsUnknown_StopsUnlessTheSurvivorsHaveEveryWrite()
    {
        (string m1, string m2, _) = Cluster();
        foreach (string data in new[] { m1, m2 })
            (Claim.Restored with { Timeline = new TimelineName(1, "id", 1) }).Write(RealFileSystem.Instance, Path.Combine(data, "member"));

        await AssertRejectedAsync("add --archive-url URL", "recover", m1, "--yes");
        await AssertRejectedAsync("add --no-fence", "recover", m1, m2, "--yes");

        ToolResult result = await Tool.RunAsync("recover", m1, m2, "--yes", "--no-fence");

        Assert.Contains("not compared", result.Succeeded().Output, StringComparison.Ordinal);
    }

    // etcd 3.5 does not store a promotion in its database. Counted by that, one of three voters would be one of two, and lose nothing.
    [Fact]
    public void Members_PromotedOrRejectedInTheLog_AreCountedByTheLog()
    {
        (string m1, _, _) = Cluster();
        static Entry Change(ulong id, ConfChangeType type, string json) => new(
            0, 0, EntryType.ConfChange,
            ConfChangeCodec.Encode(new ConfChange(0, type, id, Encoding.UTF8.GetBytes(json)), WireDialect.Gogo));
        Append(
            m1, commits: true,
            Change(4, ConfChangeType.AddLearnerNode, """{"id":4,"peerURLs":["http://d:1"],"isLearner":true}"""),
            Change(5, ConfChangeType.AddNode, """{"id":5,"peerURLs":["http://d:1"]}"""),
            Change(6, ConfChangeType.AddLearnerNode, """{"id":6,"peerURLs":["http://e:1"],"isLearner":true,"learnerLimit":1}"""),
            Change(6, ConfChangeType.AddNode, """{"id":6,"peerURLs":null,"isPromote":true}"""),
            Change(4, ConfChangeType.AddNode, """{"id":4,"peerURLs":null,"isPromote":true}"""));

        Assert.Equal(
            ["", "m1", "m2", "m3"], Read(m1).Members.Where(static each => !each.IsLearner).Select(static each => each.Name).Order());
    }

    [Theory]
    [InlineData("missing", "does not exist")]
    [InlineData("m1/member", "give the directory that contains `member`")]
    [InlineData("m1/member/snap/db", "is a file, not a data directory")]
    public async Task Recover_NotADataDirectory_IsRejected(string path, string reason)
    {
        string set = Path.GetDirectoryName(Cluster().M1)!;
        await AssertRejectedAsync(reason, "recover", Path.Combine(set, path), "--yes");
    }

    private static SurvivorDirectory Read(string data, string wal = "") =>
        SurvivorDirectory.Read(RealFileSystem.Instance, data, wal, Etcd.Encryption.Keyring.None, CancellationToken.None);

    internal static string[] Listing(string folder) =>
    [
        .. new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories)
            .Select(file => $"{Path.GetRelativePath(folder, file.FullName)} {file.Length} {file.LastWriteTimeUtc:O}")
            .Order(StringComparer.Ordinal),
    ];

    private static async Task<string> AssertRejectedAsync(string reason, params string[] arguments)
    {
        ToolResult result = await Tool.RunAsync(arguments);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.Equal(1, result.ExitCode);
        return result.Error;
    }

    /// <summary>A write that reached this member's disk, and whose commit it never heard of. Its term is a later one.</summary>
    private static void AppendPut(string data, string key)
    {
        byte[] put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("1") }.ToByteArray();
        const byte PutField = 0x22;
        Append(data, commits: false, new Entry(0, 0, EntryType.Normal, (byte[])[PutField, (byte)put.Length, .. put]));
    }

    internal static void Append(string data, bool commits, params Entry[] entries)
    {
        MemberFolders folders = MemberFolders.Of(data);
        WalSnapshot start = StoppedMember.Read(RealFileSystem.Instance, folders, Etcd.Encryption.Keyring.None).Start;
        var options = new WalOptions { PreparesSegmentsInBackground = false };
        WalRecovery log = WriteAheadLog.Open(RealFileSystem.Instance, folders.Wal, start, options);
        using (log.Log)
        {
            (ulong term, ulong last) = (log.HardState.Term + 5, start.Index + (ulong)log.Entries.Count);
            Entry[] numbered = [.. entries.Select((entry, i) => entry with { Term = term, Index = last + 1 + (ulong)i })];
            log.Log.Save(log.HardState with { Term = term, Commit = commits ? numbered[^1].Index : log.HardState.Commit }, numbered);
        }
    }

    private (string M1, string M2, string M3) Cluster()
    {
        string set = _folder.Combine("cluster");
        foreach ((string name, byte[] content) in s_cluster.Value)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(set, name))!);
            File.WriteAllBytes(Path.Combine(set, name), content);
        }
        return (Path.Combine(set, "m1"), Path.Combine(set, "m2"), Path.Combine(set, "m3"));
    }
}
