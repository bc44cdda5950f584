using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Etcd.Cli;
using Etcd.TestKit;

namespace Etcdutl.Tests.Archive;

[Collection(RecordedArchive.Name)]
[SystemTest]
public sealed partial class ArchiveCommandTests(RecordedArchive archive) : IDisposable
{
    private readonly TempDirectory _folder = new();

    private string Snapshot => _folder.Combine("snapshot.db");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task List_Json_HasTheSpanAndTheBase()
    {
        JsonNode timeline = JsonNode.Parse((await Tool.RunAsync("archive", "list", archive.Url, "-w", "json")).Succeeded().Output)!
            ["timelines"]!.AsArray().Single()!;

        Assert.Equal($"{archive.ClusterId:x}", (string?)timeline["clusterId"]);
        Assert.Equal(archive.Late, (long)timeline["spans"]!.AsArray().Single()!["to"]!["revision"]!);
        Assert.Single(timeline["bases"]!.AsArray());
        Assert.Null(timeline["lastProof"]);
    }

    [Theory]
    [InlineData("parts", false, "is missing")]
    [InlineData("parts", true, "is not an object of an etcd archive")]
    [InlineData("log", false, "is missing")]
    public async Task List_AnObjectIsMissingOrEmpty_NamesItAndFails(string folder, bool isKeptEmpty, string expected)
    {
        string copy = archive.CopyTo(_folder), path = RecordedArchive.Objects(copy, folder)[folder == "log" ? ^2 : ^1];
        File.Delete(path);
        if (isKeptEmpty)
            File.WriteAllBytes(path, []);

        ToolResult listed = await Tool.RunAsync("archive", "list", "file://" + copy);

        Assert.Contains($"{Path.GetFileName(path)} {expected}", listed.Output, StringComparison.Ordinal);
        Assert.Equal(1, listed.ExitCode);
    }

    [Fact]
    public async Task List_BothEndsOfASpan_CanBeExportedAsPrinted()
    {
        Match span = Span().Match((await Tool.RunAsync("archive", "list", archive.Url)).Succeeded().Output);

        Assert.Equal(1, await ExportedRevisionAsync("--at", span.Groups["from"].Value));
        Assert.InRange(await ExportedRevisionAsync("--at", span.Groups["to"].Value), archive.Early, archive.Late);
    }

    [Fact]
    public async Task Export_RevisionOrTime_HasThatMoment()
    {
        Assert.Equal(archive.Early - 1, await ExportedRevisionAsync("--rev", $"{archive.Early - 1}"));
        Assert.Equal(archive.Early, await ExportedRevisionAsync("--at", archive.EarlyTime.ToString("O")));
        Assert.Contains(RecordedArchive.Secret, File.ReadAllText(Snapshot, Encoding.Latin1), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_Newest_IsAPrivateSnapshotWithoutCompactedValues()
    {
        ToolResult result = (await Tool.RunAsync("archive", "export", archive.Url, Snapshot)).Succeeded();

        Assert.Contains($"revision {archive.Late} of timeline 1", result.Output, StringComparison.Ordinal);
        byte[] content = File.ReadAllBytes(Snapshot);
        Assert.Equal(SHA256.HashData(content.AsSpan(..^32)), content[^32..]);
        Assert.DoesNotContain(RecordedArchive.Secret, Encoding.Latin1.GetString(content), StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Snapshot));
        Assert.Equal([Snapshot], Directory.GetFileSystemEntries(_folder.Path));
        ToolResult restored = await Tool.RunAsync("restore", Snapshot, "--data-dir", _folder.Combine("data"));
        Assert.Contains("v2 keys   kept", restored.Succeeded().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_Snapshot_IsRestoredByGosTools()
    {
        (await Tool.RunAsync("archive", "export", archive.Url, Snapshot)).Succeeded();

        Tool.RunReal("snapshot", "restore", Snapshot, "--data-dir", _folder.Combine("3.5")).Succeeded();
        RealTool.Run(RealTool.Require("etcdctl", "etcd-client"), ["snapshot", "restore", Snapshot, "--data-dir", _folder.Combine("3.4")])
            .Succeeded();
    }

    [Theory]
    [InlineData("before the oldest recoverable moment", "--at", "2020-01-01 00:00")]
    [InlineData("after the newest recoverable moment", "--rev", "1000")]
    [InlineData("the archive has no timeline 2", "--timeline", "2")]
    [InlineData("--rev must be between 1 and", "--rev", "0")]
    [InlineData("choose one", "--rev", "2", "--at", "1m ago")]
    [InlineData("put a time with spaces in quotes", "--at", "10m", "ago")]
    [InlineData("--at \"\": it is not a time", "--at", "")]
    [InlineData("in --scratch-dir", "--scratch-dir", "/no/such/folder")]
    public Task Export_BadRequest_KeepsTheOldFile(string error, params string[] flags) => AssertExportFailsAsync(archive.Url, error, flags);

    [Theory]
    [InlineData("log", "missing", "is missing")]
    [InlineData("log", "altered", "was altered or cut off")]
    [InlineData("log", "cut", "was altered or cut off")]
    [InlineData("log", "foreign", "belongs to another archive, or was renamed")]
    [InlineData("parts", "missing", "is missing")]
    [InlineData("parts", "altered", "was altered or cut off")]
    public async Task DamagedObject_FailsVerifyAndExport(string kind, string damage, string error)
    {
        string copy = archive.CopyTo(_folder);
        string[] objects = RecordedArchive.Objects(copy, kind);
        string victim = kind == "log" ? objects[^2] : objects[0];
        RecordedArchive.Alter(victim);
        if (damage == "missing")
            File.Delete(victim);
        else if (damage != "altered")
            File.WriteAllBytes(victim, damage == "cut" ? File.ReadAllBytes(victim)[..^5] : File.ReadAllBytes(objects[0]));

        ToolResult verified = await Tool.RunAsync("archive", "verify", "file://" + copy);

        Assert.Equal(1, verified.ExitCode);
        Assert.Contains($"damage: file://{victim} {error}", verified.Output, StringComparison.Ordinal);
        Assert.StartsWith("Error: the archive is damaged in 1 place\n", verified.Error, StringComparison.Ordinal);
        await AssertExportFailsAsync("file://" + copy, $"{victim} {error}");
    }

    [Fact]
    public async Task Verify_TwoDamagedObjects_NamesBoth()
    {
        string copy = archive.CopyTo(_folder);
        RecordedArchive.Alter(RecordedArchive.Objects(copy, "parts")[0]);
        RecordedArchive.Alter(RecordedArchive.Objects(copy, "log")[^1]);

        ToolResult verified = await Tool.RunAsync("archive", "verify", "file://" + copy, "--skip-replay");

        Assert.StartsWith("Error: the archive is damaged in 2 places\n", verified.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_SoundArchive_ReplaysItAndLeavesNothing()
    {
        ToolResult verified = (await Tool.RunAsync("archive", "verify", archive.Url, "--scratch-dir", _folder.Path)).Succeeded();

        Assert.Contains($"replayed the newest moment: revision {archive.Late} ", verified.Output, StringComparison.Ordinal);
        Assert.Matches("not vouched for: who wrote .*\nnot vouched for: anything before .* or after ", verified.Output);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Theory]
    [InlineData("list", "")]
    [InlineData("verify", "")]
    [InlineData("list", "/missing")]
    public async Task Command_NoArchiveThere_FailsWithAHint(string command, string below)
    {
        ToolResult result = await Tool.RunAsync("archive", command, "file://" + _folder.Path + below);

        Assert.Equal((1, ""), (result.ExitCode, result.Output));
        Assert.Matches(@"^Error: .*\nhint: .*\n$", result.Error);
    }

    [Fact]
    public async Task Export_InterruptedWhileItWrites_LeavesNothing()
    {
        using var interruption = new Interruption();
        using var output = new InterruptingStream(interruption);
        using var errors = new MemoryStream();
        var terminal = new Terminal(Stream.Null, new ByteWriter(output), new ByteWriter(errors), new Dictionary<string, string>());
        string[] arguments = ["archive", "export", archive.Url, "-", "--scratch-dir", _folder.Path];

        Assert.Equal(1, await Program.RunAsync(arguments, terminal, interruption));
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
        Assert.Matches("Error: context canceled: the command was interrupted\n$", Encoding.UTF8.GetString(errors.ToArray()));
    }

    [GeneratedRegex(@"recoverable  (?<from>.*) \(revision 1\) to (?<to>.*) \(")]
    private static partial Regex Span();

    private async Task<long> ExportedRevisionAsync(params string[] flags)
    {
        (await Tool.RunAsync(["archive", "export", archive.Url, Snapshot, .. flags])).Succeeded();
        ToolResult status = (await Tool.RunAsync("snapshot", "status", Snapshot, "-w", "json")).Succeeded();
        return Math.Max(1, (long)JsonNode.Parse(status.Output)!["revision"]!);
    }

    private async Task AssertExportFailsAsync(string url, string error, params string[] flags)
    {
        File.WriteAllText(Snapshot, "yesterday's");
        string[] before = Directory.GetFileSystemEntries(_folder.Path);

        ToolResult result = await Tool.RunAsync(["archive", "export", url, Snapshot, .. flags]);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
        Assert.Equal("yesterday's", File.ReadAllText(Snapshot));
        Assert.Equivalent(before, Directory.GetFileSystemEntries(_folder.Path), strict: true);
    }

    /// <summary>Presses Ctrl-C at the first write.</summary>
    private sealed class InterruptingStream(Interruption interruption) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (!buffer.IsEmpty)
                interruption.Raise();
        }
    }
}
