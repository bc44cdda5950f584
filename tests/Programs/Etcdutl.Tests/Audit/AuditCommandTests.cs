using System.Text;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests.Audit;

[Collection(Tool.Servers)]
public sealed class AuditCommandTests
{
    [Fact, SystemTest]
    public async Task LogOfAServer_AnswersWhoDeleted_AndItsArchiveShowsACutEnd()
    {
        using var logs = new TempDirectory();
        string path = logs.Combine("audit.log");
        using var member = new ArchivingServer("--audit-log-path", path);
        await member.StartAsync();
        await member.Client.Kv.PutAsync("app/config", "v");
        await member.Client.Kv.DeleteAsync("app/config");
        // The first checkpoint of a new cluster is older than its members, so the search is complete only after the second.
        string found = (await Wait.ForAsync(
            () => Tool.RunAsync("audit", "search", path, "--key", "app/config", "--since", "1h ago"),
            static result => result.ExitCode == 0 && result.Output.Contains("deleted app/config", StringComparison.Ordinal))).Output;
        Assert.Matches(@"delete .*127\.0\.0\.1:\d+ .* OK .* deleted app/config", found);
        Assert.Matches(@"\d\d:\d\d:\d\d\.\d{3}Z ", found);
        string[] verify = ["audit", "verify", logs.Path, "--archive-url", member.Url];
        await Wait.ForAsync(() => Tool.RunAsync(verify), static result => result.ExitCode == 0);
        Assert.Contains("end      not checked", (await IncompleteAsync(verify[..3])).Output, StringComparison.Ordinal);
        member.Server.Stop();

        Assert.Contains("the member's signed stop", (await Tool.RunAsync(verify[..3])).Succeeded().Output, StringComparison.Ordinal);
        Assert.EndsWith("no problem found\n", (await Tool.RunAsync(verify)).Succeeded().Output, StringComparison.Ordinal);
        (await Tool.RunAsync("archive", "verify", member.Url, "--skip-replay")).Succeeded();
        string[] lines = await File.ReadAllLinesAsync(path);
        await File.WriteAllLinesAsync(path, lines.Select(static line => line.Replace("\"delete\"", "\"get\"", StringComparison.Ordinal)));
        Assert.Contains("was edited", (await Tool.RunAsync(verify)).Output, StringComparison.Ordinal);
        ToolResult edited = await Tool.RunAsync("audit", "search", path, "--key", "app/config");
        Assert.Contains("(not verified) put app/config", edited.Output, StringComparison.Ordinal);
        Assert.Contains("Incomplete: the audit log is not intact", edited.Error, StringComparison.Ordinal);
        await File.WriteAllLinesAsync(path, lines[..1]);
        ToolResult cut = await Tool.RunAsync([.. verify[..3], "--checkpoint", member.Folder.Combine("data/audit/checkpoint")]);
        Assert.Equal((1, true), (cut.ExitCode, cut.Output.Contains("its end was cut off", StringComparison.Ordinal)));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task OlderCheckpointInTheArchive_ThatTheLogLacks_IsAProblem()
    {
        using var archive = new TempDirectory();
        string[] lines = await File.ReadAllLinesAsync(GoldenLog("gaps.log"));
        string[] verify = ["audit", "verify", GoldenLog("gaps.log"), "--archive-url", "file://" + archive.Path];
        Keep(lines[^1]);
        Assert.Matches(@"not verified: \S+gaps.log:\d+: left out", (await IncompleteAsync(verify)).Output);
        Keep((await File.ReadAllLinesAsync(GoldenLog("set-back.checkpoint")))[0]);
        ToolResult found = await Tool.RunAsync(verify);
        Assert.Equal((1, true), (found.ExitCode, found.Output.Contains("the log was set back or rewritten", StringComparison.Ordinal)));

        void Keep(string line)
        {
            string path = archive.Combine(ArchivedCheckpoints.NameOf(AuditLine.Parse(Encoding.UTF8.GetBytes(line))!));
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, line);
        }
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task EndlessDevice_IsRejected() =>
        Assert.Contains("is not a regular file", (await Tool.RunAsync("audit", "verify", "/dev/zero")).Error, StringComparison.Ordinal);

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task ChainThatTheEvidenceLacks_AsksForNoFlagThatWasGiven()
    {
        using var archive = new TempDirectory();
        string line = File.ReadLines(GoldenLog("gaps.log")).First();
        string path = archive.Combine(ArchivedCheckpoints.NameOf(AuditLine.Parse(Encoding.UTF8.GetBytes(line))!));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, line);
        foreach (string flag in (string[])[$"--archive-url=file://{archive.Path}", $"--checkpoint={path}"])
        {
            string output = (await Tool.RunAsync("audit", "verify", GoldenLog("audit.log"), flag)).Output;
            Assert.Contains("no checkpoint of this chain", output, StringComparison.Ordinal);
            Assert.DoesNotContain("--archive-url", output, StringComparison.Ordinal);
        }
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task CheckpointFromBeforeTheFiles_SaysNothingAboutTheirEnd()
    {
        using var folder = new TempDirectory();
        string[] lines = await File.ReadAllLinesAsync(GoldenLog("gaps.log"));
        int first = Array.FindIndex(lines, static line => line.Contains("audit.checkpoint", StringComparison.Ordinal));
        await File.WriteAllLinesAsync(folder.Combine("checkpoint"), [lines[first]]);
        await File.WriteAllLinesAsync(folder.Combine("later.log"), lines[(first + 1)..]);
        ToolResult found =
            await Tool.RunAsync("audit", "verify", folder.Combine("later.log"), "--checkpoint", folder.Combine("checkpoint"));
        Assert.Contains("not checked: the checkpoint is older than these files", found.Output, StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task Verify_ACompressedFileThatIsCutOff_Fails()
    {
        using var folder = new TempDirectory();
        using var packed = new MemoryStream();
        await using (var gzip = new System.IO.Compression.GZipStream(packed, System.IO.Compression.CompressionMode.Compress))
            await gzip.WriteAsync(await File.ReadAllBytesAsync(GoldenLog("gaps.log")));
        await File.WriteAllBytesAsync(folder.Combine("cut.log.gz"), packed.ToArray()[..^200]);
        ToolResult found = await Tool.RunAsync("audit", "verify", folder.Combine("cut.log.gz"));
        Assert.Equal((1, true), (found.ExitCode, found.Error.Contains("cannot be decompressed", StringComparison.Ordinal)));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task Search_WarnsOfGapsInItsTime()
    {
        string[] search = ["audit", "search", GoldenLog("gaps.log"), "--key", "k"];
        string warnings = (await IncompleteAsync(search)).Error;
        Assert.Matches("Incomplete: c has no lines for raft entries .* which a snapshot replaced", warnings);
        Assert.Contains("Incomplete: c started from a backup", warnings, StringComparison.Ordinal);
        Assert.DoesNotMatch("Incomplete: c ", (await Tool.RunAsync([.. search, "--since", "2030-01-01"])).Error);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task Verify_AnEmptyFileAmongOthers_IsNamed()
    {
        using var folder = new TempDirectory();
        File.WriteAllText(folder.Combine("empty.log"), "");
        ToolResult found = await Tool.RunAsync("audit", "verify", GoldenLog("audit.log"), folder.Combine("empty.log"));
        Assert.Contains("empty.log has no line", found.Output, StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task LogThatTheEvidenceHasAndTheFilesLack_IsNeverVouchedFor()
    {
        using var folder = new TempDirectory();
        string kept = folder.Combine("kept"), emptied = folder.Combine("c.log");
        File.WriteAllLines(kept, [File.ReadLines(GoldenLog("audit.log")).First(), File.ReadLines(GoldenLog("gaps.log")).First()]);
        File.WriteAllText(emptied, "");
        string[] given = ["--checkpoint", kept, GoldenLog("audit.log")];

        Assert.Matches("the logs of c were not checked", (await IncompleteAsync(["audit", "verify", .. given])).Output);
        Assert.Matches("of c is in none of the files", (await Tool.RunAsync(["audit", "search", .. given])).Error);
        ToolResult found = await Tool.RunAsync(["audit", "verify", .. given, emptied]);
        Assert.Equal(1, found.ExitCode);
        Assert.Matches(@"problem: chain \w+ of c, .* emptied", found.Output);
    }

    [Theory]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    [InlineData("members.log", "the logs of other members were not given: cfd149595b925cd4.")]
    [InlineData("audit.log", "do not say whether the cluster has other members")]
    public async Task Search_InTheLogOfOneMember_IsIncomplete(string log, string reason) =>
        Assert.Contains(reason, (await IncompleteAsync(["audit", "search", GoldenLog(log), "--key", "k"])).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("delete v2.expire lease.expire", "--verb=delete", "--until=2026-12-26T14:31:31Z")]
    [InlineData("lease.expire", "--verb=delete", "--key=l1")]
    [InlineData("txn", "--verb=put", "--prefix=L/", "--until=2026-12-26T14:31:34.2Z")]
    [InlineData("user.add user.grant-role auth.enable", "--verb=user.*,auth.enable", "--until=2026-12-26T14:31:34Z")]
    [InlineData("put delete", "--since=2026-12-26T14:31:26.5Z", "--until=2026-12-26T14:31:28Z")]
    public async Task Search_ByVerbAndTime_ShowsOnlyThose(string verbs, params string[] flags)
    {
        ToolResult found = await Tool.RunAsync(["audit", "search", GoldenLog("audit.log"), "-w", "json", .. flags]);
        Assert.Equal(verbs.Split(' '), found.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => AuditLine.Parse(Encoding.UTF8.GetBytes(line))!.Verb));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public async Task Search_UntilBeforeARestore_WarnsOnlyOfTheGapThatMayBeEarlier()
    {
        string warnings = (await IncompleteAsync(["audit", "search", GoldenLog("gaps.log"), "--until=2026-12-27T10:30:00Z"])).Error;
        Assert.Contains("which a snapshot replaced", warnings, StringComparison.Ordinal);
        Assert.DoesNotContain("started from a backup", warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("unknown verb 'remove'", "--verb=remove")]
    [InlineData("unknown verb ''", "--verb=")]
    [InlineData("invalid --until \"soon\"", "--until=soon")]
    [InlineData("--until is before --since", "--since=1h ago", "--until=2h ago")]
    public async Task Search_WithAFilterThatNothingCanMatch_IsRejected(string message, params string[] flags) => Assert.Contains(
        message, (await Tool.RunAsync(["audit", "search", GoldenLog("audit.log"), .. flags])).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Search_InAnEmptyFile_Warns()
    {
        using var folder = new TempDirectory();
        File.WriteAllText(folder.Combine("audit.log"), "");
        ToolResult found = await Tool.RunAsync("audit", "search", folder.Combine("audit.log"), "--key", "k");
        Assert.Contains("Incomplete: the files have no line", found.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("there is no file /missing.log", "verify", "/missing.log")]
    [InlineData("use: etcdutl audit search FILE", "search", "--key", "k")]
    public async Task BadArguments_AreExplained(string message, params string[] arguments) =>
        Assert.Contains(message, (await Tool.RunAsync(["audit", .. arguments])).Error, StringComparison.Ordinal);

    private static async Task<ToolResult> IncompleteAsync(string[] arguments)
    {
        ToolResult result = await Tool.RunAsync(arguments);
        Assert.True(result.ExitCode == 3, $"exit code {result.ExitCode}\n{result.Output}{result.Error}");
        return result;
    }

    private static string GoldenLog(string name) => Path.Combine(Golden.Root, "../Libraries/Etcd.Audit.Tests/Golden/v1", name);
}
