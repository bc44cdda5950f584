using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Etcdutl.Tests;

public sealed class DumpTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Fact]
    public async Task Log_PrintsEntriesAsEtcdDumpLogsDoes()
    {
        string data = Golden.Unpack("v35-mixed", _folder.Path);

        Assert.Equal(
            """
            Start dumping log entries from index 20.
            WAL metadata:
            nodeID=464455e9d97805fc clusterID=dd69fe57111c5da6 term=3 commitIndex=82 vote=464455e9d97805fc
            WAL entries: 2
            lastIndex=21
            term	     index	type	data
               2	        20	norm	header:<ID:431397790700659219 > put:<key:"key16" value:"value-16" > 
               2	        21	norm	header:<ID:431397790700659220 > put:<key:"key17" value:"value-17" > 

            Entry types (Normal,ConfigChange) count is : 2

            """,
            (await Tool.RunAsync("dump", "log", data, "--start-index", "20", "--end-index", "22")).Succeeded().Output);
        Assert.Contains(
            "   1\t         1\tconf\tmethod=ConfChangeAddNode id=464455e9d97805fc\n\nEntry types (ConfigChange) count is : 1\n",
            (await Tool.RunAsync("dump", "log", data, "--start-index", "0", "--entry-type", "ConfigChange")).Output,
            StringComparison.Ordinal);
        Assert.StartsWith("CRC: 0\nMetadata: NodeID:5063266343935542780 ", (await Tool.RunAsync("dump", "log", data, "--raw")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_OfV2Requests_TellsMethodAndPath()
    {
        string data = Golden.Unpack("v34-mixed", _folder.Path);

        string output = (await Tool.RunAsync("dump", "log", data, "--entry-type", "Request")).Succeeded().Output;

        Assert.StartsWith("Snapshot:\nterm=3 index=102\n", output, StringComparison.Ordinal);
        Assert.Contains("norm\tmethod=PUT path=\"/1/ttl\" val=\"T\"\n", output, StringComparison.Ordinal);
        Assert.Contains("norm\tmethod=SYNC time=\"2026-11-22 03:23:18.819913408 +0000 UTC\"\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_IsOneObjectPerLine()
    {
        string data = Golden.Unpack("v35-mixed", _folder.Path);

        string[] entries = (await Tool.RunAsync("dump", "log", data, "-w", "json")).Succeeded().Output.TrimEnd('\n').Split('\n');
        string[] records = (await Tool.RunAsync("dump", "db", data, "key", "-w", "json")).Succeeded().Output.TrimEnd('\n').Split('\n');

        Assert.Equal("""{"term":2,"index":52,"type":"InternalRaftRequest","request":{"header":{"ID":431397790700659253},"put":{"key":"YWZ0ZXIwMg==","value":"dzAy"}}}""", entries[0]);
        Assert.Equal("""{"bucket":"key","revision":69,"sub":0,"deleted":false,"kv":{"key":"cmVzdGFydDM=","create_revision":69,"mod_revision":69,"version":1,"value":"cjM="}}""", records[0]);
        Assert.All([.. entries, .. records], static line => Assert.NotNull(JsonNode.Parse(line)));
    }

    [Fact]
    public async Task Database_PrintsRecordsAsIterateBucketDoes()
    {
        string data = Golden.Unpack("v35-auth", _folder.Path);
        const string Users = "user=\"root\", roles=[\"root\"], option=\nuser=\"carol\", roles=[], option=no_password:true \n";

        Assert.Equal("bucket authUsers:\n" + Users, (await Tool.RunAsync("dump", "db", data, "authUsers", "--limit", "2")).Succeeded().Output);
        Assert.Equal(Users, (await Tool.RunAsync("iterate-bucket", data, "authUsers", "--limit", "2", "--decode")).Succeeded().Output);
        Assert.Equal("key=\"authRevision\", value=\"\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x14\"\n", (await Tool.RunAsync("iterate-bucket", data, "auth", "--limit", "1")).Output);
        Assert.StartsWith("alarm\nauth\nauthRoles\n", (await Tool.RunAsync("list-bucket", data)).Output, StringComparison.Ordinal);
        Assert.DoesNotContain("$2a$", (await Tool.RunAsync("dump", "db", data)).Output + (await Tool.RunAsync("dump", "db", data, "-w", "json")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ScanKeys_OfADatabaseWithoutARoot_FindsTheKeys()
    {
        string database = Path.Combine(Golden.Unpack("v35-mixed", _folder.Path), "member", "snap", "db");
        byte[] bytes = File.ReadAllBytes(database);
        string root = (await Tool.RunAsync("bbolt", "page", database, "1")).Output.Split("Root:       <pgid=")[1].Split('>')[0];
        bytes.AsSpan(int.Parse(root) * 4096, 4096).Clear();
        string damaged = _folder.Combine("damaged.db");
        File.WriteAllBytes(damaged, bytes);

        ToolResult found = await Tool.RunAsync("dump", "scan-keys", damaged, "69");

        Assert.Contains("rev={Revision:{Main:69 Sub:0} tombstone:false}, value=[key \"restart3\" | val \"r3\" | created 69 | mod 69 | ver 1]\n", found.Succeeded().Output, StringComparison.Ordinal);
        Assert.Contains($"Reading page {root} failed: ", found.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("v34-mixed", Explicit = true)]
    [InlineData("v35-walcut", Explicit = true)]
    [InlineData("v37-mixed")]
    public async Task EachDump_WritesNothing(string set)
    {
        string data = Golden.Unpack(set, _folder.Path);
        Dictionary<string, string> before = Hashes(data);

        foreach (string line in (string[])["dump log", "dump log --raw", "dump db", "dump scan-keys", "hash", "list-bucket"])
            Assert.NotEmpty((await Tool.RunAsync([.. line.Split(' '), data])).Succeeded().Output);

        Assert.Equal(before, Hashes(data));
    }

    [Theory]
    [InlineData("dump db nowhere", "Error: \"nowhere\" does not exist\n")]
    [InlineData("dump log nowhere", "Error: open nowhere/member/wal: no such file or directory\nhint: ")]
    [InlineData("dump log . --entry-type Foo", "Error: ")]
    public async Task BadInput_IsRefused(string line, string complaint)
    {
        ToolResult refused = await Tool.RunAsync(line.Split(' '));

        Assert.NotEqual(0, refused.ExitCode);
        Assert.StartsWith(TempDirectory.Native(complaint), refused.Error, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private static Dictionary<string, string> Hashes(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .ToDictionary(static path => path, static path => Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(path))));
}
