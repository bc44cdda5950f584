using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.Foundation.Platform;
using Etcd.TestKit;

namespace Etcdutl.Tests;

/// <summary>bbolt-1.4.3.json has what Go's bbolt 1.4.3 printed and wrote for the same file. Long outputs are there as their hashes.</summary>
public sealed class BboltTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly string _file;

    public BboltTests() => _file = Tool.Snapshot(_folder, "v35-tree");

    [Fact]
    public async Task EachCommand_PrintsAndWritesWhatGosToolDoes()
    {
        byte[] before = File.ReadAllBytes(_file);
        string result = _folder.Combine("result.db");
        string expected = File.ReadAllText(Path.Combine(Golden.Root, "..", "Programs/Etcdutl.Tests", "bbolt-1.4.3.json"));
        foreach (JsonNode? row in JsonNode.Parse(expected)!.AsArray())
        {
            string line = (string)row!["line"]!;

            ToolResult ours = await Tool.RunAsync(["bbolt", .. line.Split(' ').Select(word => word switch { "FILE" => _file, "RESULT" => result, _ => word })]);

            Assert.Equal((line, (int)row["exit"]!), (line, ours.ExitCode));
            if (row["output"] is { } output)
                Assert.Equal((line, (string)output!), (line, ours.Output));
            else
                Assert.Equal((line, (string)row["sha256"]!), (line, Hash(Encoding.UTF8.GetBytes(ours.Output))));
            if (row["result"] is { } written)
                Assert.Equal((line, (string)written!), (line, Hash(File.ReadAllBytes(result))));
        }
        Assert.Equal(before, File.ReadAllBytes(_file));
    }

    [Fact]
    public async Task Check_OfADamagedFile_NamesTheFaultAndFails()
    {
        string damaged = _folder.Combine("damaged.db");
        (await Tool.RunAsync("bbolt", "surgery", "copy-page", "--from-page", "3", "--to-page", "40", _file, "--output", damaged)).Succeeded();

        ToolResult found = await Tool.RunAsync("bbolt", "check", damaged);

        Assert.Equal(1, found.ExitCode);
        Assert.Equal(
            "the first key[0]=(hex)00000000000000025f0000000000000000 on leaf page(40) needs to be >= the key in the ancestor "
            + "(000000000000000c5f000000000000003b). Stack: [166 40]\n1 errors found\n",
            found.Output);
        Assert.StartsWith("Error: invalid value\nhint: ", found.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task RebuildFreelist_OfAFileWithoutOne_GivesASoundFile()
    {
        string abandoned = _folder.Combine("abandoned.db"), rebuilt = _folder.Combine("rebuilt.db");
        (await Tool.RunAsync("bbolt", "surgery", "freelist", "abandon", _file, "--output", abandoned)).Succeeded();

        Assert.Equal("The freelist was successfully rebuilt.\n", (await Tool.RunAsync("bbolt", "surgery", "freelist", "rebuild", abandoned, "--output", rebuilt)).Succeeded().Output);

        Assert.Equal("OK\n", (await Tool.RunAsync("bbolt", "check", rebuilt)).Output);
        Assert.Contains("already has freelist", (await Tool.RunAsync("bbolt", "surgery", "freelist", "rebuild", rebuilt, "--output", abandoned)).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("surgery revert-meta-page FILE --output FILE", "is the source file itself or in use")]
    [InlineData("surgery revert-meta-page FILE --output LINK", "is the source file itself or in use")]
    [InlineData("compact FILE -o FILE", "is the source file itself or in use")]
    [InlineData("surgery revert-meta-page FILE", "required flag(s) \"output\" not set")]
    [InlineData("surgery copy-page FILE --from-page 3 --to-page 4000000000 --output NEW", "page 4000000000 is not in the file")]
    [InlineData("check NEW", "doesn't exist")]
    [InlineData("keys FILE nothing", "bucket not found")]
    [InlineData("get FILE meta nothing", "Error key not found for key: \"nothing\" hex: \"6e6f7468696e67\"")]
    public async Task BadInput_IsRefusedAndNothingIsWritten(string line, string complaint)
    {
        byte[] before = File.ReadAllBytes(_file);
        string link = _folder.Combine("link.db"), fresh = _folder.Combine("new.db");
        if (line.Contains("LINK", StringComparison.Ordinal))
            OsKind.Unix.Require("symbolic links");
        if (Os.IsUnix)
            File.CreateSymbolicLink(link, _file);

        ToolResult refused = await Tool.RunAsync(["bbolt", .. line.Split(' ').Select(word => word switch { "FILE" => _file, "LINK" => link, "NEW" => fresh, _ => word })]);

        Assert.Equal((1, ""), (refused.ExitCode, refused.Output));
        Assert.Contains(complaint, refused.Error, StringComparison.Ordinal);
        Assert.Equal(before, File.ReadAllBytes(_file));
        Assert.Equal(Os.IsUnix ? [link, _file] : [_file], Directory.GetFiles(_folder.Path).Order(StringComparer.Ordinal));
    }

    public void Dispose() => _folder.Dispose();

    private static string Hash(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
