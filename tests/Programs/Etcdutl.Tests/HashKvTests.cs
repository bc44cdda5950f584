using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Etcdutl.Tests;

/// <summary>Go's etcdutl 3.5 has no <c>hashkv</c>; the expected values are the servers' answers.</summary>
public sealed class HashKvTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData("v34-mixed")]
    [InlineData("v35-mixed")]
    [InlineData("v35-tree")]
    [InlineData("v37-mixed")]
    public async Task HashKv_OfASnapshot_IsTheServersAtEachRevision(string set)
    {
        string path = Tool.Snapshot(_folder, set);
        byte[] before = File.ReadAllBytes(path);
        foreach (JsonNode? row in JsonNode.Parse(File.ReadAllText(Path.Combine(Golden.Root, set + ".expected.json")))!["hashkv"]!.AsArray())
        {
            string revision = row!["requested_revision"]!.ToString();

            JsonNode answer = JsonNode.Parse((await Tool.RunAsync("hashkv", path, "--rev", revision, "-w", "json")).Succeeded().Output)!;

            Assert.Equal((revision, (uint)row["hash"]!, (long)row["compact_revision"]!), (revision, (uint)answer["hash"]!, (long)answer["compactRevision"]!));
        }
        Assert.Equal(before, File.ReadAllBytes(path)); // The file ends with a checksum.
    }

    [Fact]
    public async Task HashKv_ForPeople_IsAsEndpointHashKvPrintsIt()
    {
        string path = Tool.Snapshot(_folder, "v35-mixed");

        Assert.Equal("968571729, 69, 45\n", (await Tool.RunAsync("hashkv", path)).Output);
        Assert.Equal("\"Hash\" : 968571729\n\"Hash revision\" : 69\n\"Compact revision\" : 45\n", (await Tool.RunAsync("hashkv", path, "-w", "fields")).Output);
    }

    [Theory]
    [InlineData("44", "mvcc: required revision has been compacted")]
    [InlineData("70", "mvcc: required revision is a future revision")]
    public async Task HashKv_OfNoSuchRevision_IsRefused(string revision, string complaint) =>
        Assert.Equal(new ToolResult(1, "", $"Error: {complaint}\n"), await Tool.RunAsync("hashkv", Tool.Snapshot(_folder, "v35-mixed"), "--rev", revision));

    public void Dispose() => _folder.Dispose();
}
