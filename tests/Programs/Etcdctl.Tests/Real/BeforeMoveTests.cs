using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

/// <summary><c>doctor --before-move</c> against Go's etcd; the rules are tested in Etcd.Doctor.Tests.</summary>
public sealed class BeforeMoveTests
{
    [Theory, SystemTest]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task Report_NamesTheFlagForOldClients_OnceAuthenticationIsOn(string release)
    {
        string program = release == "3.4" ? RealTool.Require("etcd", "etcd-server") : RealTool.RequireEtcd35("etcd");
        await using RealEtcd server = await RealEtcd.StartAsync(program, static _ => ["--bcrypt-cost=4"]);
        ToolResult open = await RunAsync("doctor --before-move");
        Assert.Equal(0, open.Code);
        Assert.Matches("(?s)^differs .*ETCD_ENABLE_V2=false.*\nnot seen ", open.Output);

        foreach (string command in (string[])["put k v", "compaction 2", "user add root:pw", "auth enable"])
            Assert.Equal(0, (await RunAsync(command)).Code);
        ToolResult anonymous = await RunAsync("doctor --before-move");
        Assert.Equal(1, anonymous.Code);
        Assert.Matches("^act first .*Patroni.*\n +fix: .*ETCD_AUTH_LEGACY_CLIENTS=true", anonymous.Output);
        ToolResult asRoot = await RunAsync("doctor --before-move --user=root:pw -w json");
        Assert.Contains("\"incomplete\":[]", asRoot.Output, StringComparison.Ordinal);
        JsonArray differences = JsonNode.Parse(asRoot.Output)!["differences"]!.AsArray();
        Assert.Equal(
            ["legacy-clients", "compaction"],
            differences.Where(static one => (bool)one!["needsAction"]!).Select(static one => (string?)one!["id"]));

        Task<ToolResult> RunAsync(string command) => Tool.RunAsync([$"--endpoints={server.Endpoint}", .. command.Split(' ')]);
    }

    [Fact, SystemTest]
    public async Task Report_BehindASeparateHttpPort_NamesTheFlagThatCompletesIt()
    {
        string http = $"http://127.0.0.1:{Ports.Next()}";
        await using RealEtcd server =
            await RealEtcd.StartAsync(RealTool.RequireEtcd35("etcd"), _ => [$"--listen-client-http-urls={http}"]);
        string[] command = ["doctor", "--before-move", "--endpoints", server.Endpoint];

        Assert.Matches("\nincomplete .*add --http-endpoints", (await Tool.RunAsync(command)).Output);
        ToolResult complete = await Tool.RunAsync([.. command, "--http-endpoints", http]);
        Assert.True(complete.Code == 0, complete.ToString());
    }

    [Fact, SystemTest]
    public async Task Report_AutoTlsFromAConfigFile_SaysThatACaCannotBeSeen()
    {
        using var folder = new TempDirectory();
        await using RealEtcd server = await RealEtcd.StartAsync(RealTool.RequireEtcd35("etcd"), member =>
        {
            File.WriteAllText(folder.Combine("etcd.yml"), $$"""
                data-dir: {{member.DataDirectory}}
                listen-peer-urls: {{member.PeerUrl}}
                listen-client-urls: https://{{member.Endpoint}}
                advertise-client-urls: https://{{member.Endpoint}}
                client-transport-security: {auto-tls: true}
                """);
            return ["--config-file", folder.Combine("etcd.yml")];
        });

        ToolResult result =
            await Tool.RunAsync("doctor", "--before-move", $"--endpoints=https://{server.Endpoint}", "--insecure-skip-tls-verify");

        Assert.Matches("\nincomplete .*uses auto-tls.*ETCD_TRUSTED_CA_FILE", result.Output);
        Assert.Equal(2, result.Code);
    }

    [Fact]
    public async Task Report_NobodyResponds_IsIncomplete()
    {
        ToolResult result =
            await Tool.RunAsync("doctor", "--before-move", "--endpoints", $"127.0.0.1:{Ports.Next()}", "--command-timeout=300ms");
        Assert.Equal(2, result.Code);
        Assert.StartsWith("incomplete ", result.Output, StringComparison.Ordinal);
    }
}
