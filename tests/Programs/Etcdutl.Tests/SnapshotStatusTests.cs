using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Etcdutl.Tests;

public sealed class SnapshotStatusTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    /// <summary>The numbers are those of tests/Golden/README.md; the number of keys is what the server had, as in etcdutl from 3.6 on.</summary>
    [Theory, SystemTest]
    [InlineData("v34-mixed", 2150623499, 69, 65536, "")]
    [InlineData("v35-mixed", 2340937358, 69, 65536, "")]
    [InlineData("v35-tree", 2924636200, 33, 696320, "")]
    [InlineData("v37-mixed", 2094667787, 69, 73728, "3.7.0")]
    public async Task Status_GoldenSnapshot_IsWhatGoTells(string set, uint hash, long revision, long size, string version)
    {
        string path = Tool.Snapshot(_folder, set);

        JsonNode status = JsonNode.Parse((await Tool.RunAsync("snapshot", "status", path, "-w", "json")).Succeeded().Output)!;
        JsonNode real = JsonNode.Parse(Tool.RunReal("snapshot", "status", path, "-w", "json").Succeeded().Output)!;

        Assert.Equal((hash, revision, size, version), ((uint)status["hash"]!, (long)status["revision"]!, (long)status["totalSize"]!, (string)status["version"]!));
        Assert.Equal((hash, revision, size), ((uint)real["hash"]!, (long)real["revision"]!, (long)real["totalSize"]!));
        JsonNode expected = JsonNode.Parse(File.ReadAllText(Path.Combine(Golden.Root, set + ".expected.json")))!;
        Assert.Equal((long)(expected["count"] ?? expected["live_keys"])!, (long)status["totalKey"]!);
    }

    [Theory]
    [InlineData("v35-mixed", "simple", "8b87de8e, 69, 52, 66 kB\n")]
    [InlineData("v37-mixed", "simple", "7cda180b, 69, 52, 74 kB, 3.7.0\n")]
    [InlineData("v37-mixed", "json", "{\"hash\":2094667787,\"revision\":69,\"totalKey\":52,\"totalSize\":73728,\"version\":\"3.7.0\"}\n")]
    [InlineData("v37-mixed", "fields", "\"Hash\" : 2094667787\n\"Revision\" : 69\n\"Keys\" : 52\n\"Size\" : 73728\n\"Version\" : 3.7.0\n")]
    [InlineData("v37-mixed", "table", """
        ┌──────────┬──────────┬────────────┬────────────┬─────────┐
        │   HASH   │ REVISION │ TOTAL KEYS │ TOTAL SIZE │ VERSION │
        ├──────────┼──────────┼────────────┼────────────┼─────────┤
        │ 7cda180b │       69 │         52 │      74 kB │   3.7.0 │
        └──────────┴──────────┴────────────┴────────────┴─────────┘

        """)]
    public async Task Status_EachFormat_LooksAsGos(string set, string format, string expected) =>
        Assert.Equal(new ToolResult(0, expected, ""), await Tool.RunAsync("snapshot", "status", Tool.Snapshot(_folder, set), "-w", format));

    [Theory, SystemTest]
    [InlineData("protobuf", "protobuf not supported as output format")]
    [InlineData("bogus", "unsupported output format")]
    public async Task Status_OtherFormat_IsRefusedAsByGo(string format, string complaint)
    {
        string[] command = ["snapshot", "status", Tool.Snapshot(_folder, "v35-mixed"), "-w", format];

        Assert.Equal(new ToolResult(4, "", $"Error: {complaint}\n"), await Tool.RunAsync(command));
        Assert.Equal(new ToolResult(4, "", $"Error: {complaint}\n"), Tool.RunReal(command));
    }

    [Fact, SystemTest]
    public async Task Status_MissingFile_IsRefusedAsByGo()
    {
        string missing = _folder.Combine("missing");
        Assert.Equal(Tool.RunReal("snapshot", "status", missing), await Tool.RunAsync("snapshot", "status", missing));
        Assert.Equal(Tool.RunReal("snapshot", "status"), await Tool.RunAsync("snapshot", "status"));
    }

    [Fact]
    public async Task Status_FileChangedSinceItWasSaved_SaysThatItIsNoGoodBackup()
    {
        string path = Tool.Snapshot(_folder, "v35-mixed");
        using (FileStream file = File.Open(path, FileMode.Open))
        {
            file.Position = 65536; // The checksum itself.
            file.WriteByte(0);
        }

        ToolResult result = await Tool.RunAsync("snapshot", "status", path);

        Assert.Equal((1, ""), (result.ExitCode, result.Output));
        Assert.StartsWith("Error: expected sha256 [0 ", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backup.db", 10, 1)]
    [InlineData("backup.db", 32, 1)]
    [InlineData("db", 32, 1)]
    [InlineData("snap/db", 32, 0)]
    public async Task Status_FileWithoutItsChecksum_FailsUnlessItIsAMembers(string name, int missingBytes, int code)
    {
        string path = _folder.Combine(name);
        Directory.CreateDirectory(_folder.Combine("snap"));
        File.WriteAllBytes(path, File.ReadAllBytes(Tool.Snapshot(_folder, "v35-mixed"))[..^missingBytes]);

        ToolResult result = await Tool.RunAsync("snapshot", "status", path);

        Assert.Equal((code, code != 0), (result.ExitCode, result.Error.Contains("it was cut off", StringComparison.Ordinal)));
        ToolResult skipped = await Tool.RunAsync("snapshot", "status", path, "--skip-hash-check");
        Assert.Equal("8b87de8e, 69, 52, 66 kB\n", skipped.Succeeded().Output);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(20_001)]
    public async Task Status_CutOffFile_SaysSo(int bytes)
    {
        string path = Tool.Snapshot(_folder, "v35-mixed");
        File.WriteAllBytes(path, File.ReadAllBytes(path)[..bytes]);

        ToolResult result = await Tool.RunAsync("snapshot", "status", path);

        Assert.Equal((1, ""), (result.ExitCode, result.Output));
        Assert.StartsWith("Error: file size too small", result.Error, StringComparison.Ordinal);
        Assert.Contains("\nhint: the file is damaged, cut off or no database of etcd", result.Error, StringComparison.Ordinal);
        Assert.Equal(bytes, new FileInfo(path).Length);
    }

    public void Dispose() => _folder.Dispose();
}
