using System.Text.Json;
using System.Text.RegularExpressions;
using Etcd.Client;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

[SystemTest]
public sealed partial class DuTests(RealEtcdFixture fixture) : IDisposable
{
    private readonly OurMembers _members = new();

    public void Dispose() => _members.Dispose();

    [Fact]
    public async Task Del_InParts_DeletesTheWholePrefixAndNothingElse()
    {
        string url = await StartAsync();
        using var client = new EtcdClient(url);
        foreach (int[] keys in Enumerable.Range(0, 4500).Chunk(125))
            await client.Kv.TxnAsync(new() { Success = { keys.Select(static n => Operation.Put($"/app/{n}", "")) } });
        long before = (await client.Kv.PutAsync("/app0", "stays")).Header.Revision;

        Assert.Equal("4500\n", await RunAsync(url, "del", "--in-parts", "--prefix", "/app/"));

        Assert.Equal("/app0\nstays\n", await RunAsync(url, "get", "--prefix", "/"));
        Assert.Equal(before + 3, (await client.Kv.RangeAsync("/app0")).Header.Revision);
    }

    [Fact]
    public async Task Du_MemberProxyAndSnapshot_ShowTheSameFigures()
    {
        string url = await StartAsync(), snapshot = _members.Folder.Combine("snapshot.db");
        foreach (string key in (string[])["/app/loop/key", "/app/loop/key", "/app/loop/key", "/app/\u001b[2J", "/gone/key", "top"])
            await RunAsync(url, "put", key, new string('v', 1000));
        await RunAsync(url, "del", "/gone/key");
        await RunAsync(url, "snapshot", "save", snapshot);

        string text = await RunAsync(url, "du");

        Assert.Equal(
            """
                  KEYS     LIVE  HISTORY  SHARE  PREFIX
                     3   3.1 kB   3.1 kB   100%  (all keys)
                     2   2.0 kB   2.0 kB    67%    /app/
                     1   1.0 kB   2.0 kB    50%      /app/loop/
                     1   1.0 kB      0 B    17%      (other keys)
                     0      0 B   1.0 kB    17%    /gone/
                     1   1.0 kB      0 B    17%    (other keys)

                           LIVE  HISTORY  SHARE  KEY
                         1.0 kB   2.0 kB    50%  /app/loop/key
               deleted      0 B   1.0 kB    17%  /gone/key
                         1.0 kB      0 B    17%  /app/\x1b[2J
                         1.0 kB      0 B    17%  top

            """,
            text);
        Assert.Equal(text, RealTool.Run(OurProgram.Native("etcdutl"), ["du", snapshot]).Succeeded().Output);
        string[] flags = ["/app/", "--depth=1", "--limit=1", "--write-out=json"];
        string json = await RunAsync(url, ["du", .. flags]);
        Assert.Contains("\"prefixes\":[{\"name\":\"/app/loop/\",\"key\":\"L2FwcC9sb29wLw==\",\"keys\":1,", json, StringComparison.Ordinal);
        Assert.Equal(json, RealTool.Run(OurProgram.Native("etcdutl"), ["du", snapshot, .. flags]).Succeeded().Output);

        string address = $"127.0.0.1:{Ports.Next()}";
        using var proxy = new ServerProcess(
            OurProgram.Server("grpc-proxy", "start", $"--endpoints={url}", $"--listen-addr={address}", "--namespace=/app/"));
        Assert.Equal(
            (await RunAsync(url, "du", "/app/")).Replace("  /app/\n", "  (all keys)\n", StringComparison.Ordinal)
                .Replace("/app/", "", StringComparison.Ordinal),
            (await OurMembers.UntilAsync(address, "KEYS", "du")).Output);
    }

    [Fact]
    public async Task Doctor_ValuesFillTheDatabase_ThreeCommandsMakeItHealthy()
    {
        string url = await StartAsync("--quota-backend-bytes=3000000"), value = new('v', 200_000);
        await RunAsync(url, "put", "/neighbour/key", "kept");
        for (int i = 0; (await Tool.RunAsync("--endpoints", url, "put", $"/app/logs/{i}", value)).Code == 0; i++)
            Assert.InRange(i, 0, 1000);
        await OurMembers.UntilAsync(url, "NOSPACE", "alarm", "list");

        using var json = JsonDocument.Parse((await Tool.RunAsync("doctor", "--endpoints", url, "-w", "json")).Output);
        JsonElement finding = json.RootElement.GetProperty("findings")[0];
        Assert.Contains("the prefix /app/logs/ holds 99 %", finding.GetProperty("what").GetString(), StringComparison.Ordinal);
        string deletion = QuotedCommand().Match(finding.GetProperty("fix").GetString()!).Groups[1].Value;
        foreach (string command in finding.GetProperty("cure").GetString()!.Split(" && ").Prepend(deletion))
            Assert.Equal(0, (await Tool.RunAsync(command.Split(' ')[1..])).Code);

        await RunAsync(url, "put", "/neighbour/more", value);
        Assert.Equal("kept\n", await RunAsync(url, "get", "/neighbour/key", "--print-value-only"));
    }

    [Fact]
    public async Task Doctor_WithAPassword_NamesThePrefixThatIsNearItsQuota()
    {
        string limits = _members.Folder.Combine("limits.yaml");
        await File.WriteAllTextAsync(limits, "- prefix: /app/\n  quota-keys: 1\n", TestContext.Current.CancellationToken);
        string url = await StartAsync($"--limits-file={limits}");
        foreach (string command in (string[])["put /app/k v", "user add root:pw", "user grant-role root root", "auth enable"])
            await RunAsync(url, command.Split(' '));

        string said = (await Tool.RunAsync("doctor", "--endpoints", url, "--user=root:pw")).Output;

        Assert.Contains("prefix /app/ has 1 keys and may have 1", said, StringComparison.Ordinal);
        Assert.DoesNotContain("members differ", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CompactionNow_GoServer_CompactsTheNewestRevisionOnce()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        await RunAsync(server.Endpoint, "put", "key", "value");

        Assert.Equal("compacted revision 2\n", await RunAsync(server.Endpoint, "compaction", "now"));
        Assert.Equal("revision 2 is compacted already\n", await RunAsync(server.Endpoint, "compaction", "now"));
    }

    [Fact]
    public async Task Du_GoServer_AdvisesASnapshot()
    {
        ToolResult result = await Tool.RunAsync("du", "--endpoints", (await fixture.ServerAsync()).Endpoint);

        Assert.Equal(1, result.Code);
        Assert.Matches("runs Go's etcd .*`etcdutl du FILE`", result.Error);
    }

    [GeneratedRegex("`(.*)`")]
    private static partial Regex QuotedCommand();

    private static async Task<string> RunAsync(string url, params string[] command)
    {
        ToolResult result = await Tool.RunAsync(["--endpoints", url, "--command-timeout=1m", .. command]);
        Assert.True(result.Code == 0, result.Error);
        return result.Output;
    }

    private async Task<string> StartAsync(params string[] flags)
    {
        string url = _members.Start(["a"], _ => flags)[0];
        await OurMembers.UntilAsync(url, "is healthy", "endpoint", "health");
        return url;
    }
}
