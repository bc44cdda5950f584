using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdctl.Tests.Real;

/// <summary><c>doctor --security</c> and <c>top</c> on running servers; the rules are tested in Etcd.Doctor.Tests.</summary>
public sealed class SecurityCheckTests(RealEtcdFixture go)
{
    [Fact]
    public async Task Check_NobodyAnswers_PassesNothing()
    {
        ToolResult result =
            await Tool.RunAsync("doctor", "--security", "--endpoints", $"127.0.0.1:{Ports.Next()}", "--command-timeout=300ms");
        Assert.Equal(2, result.Code);
        Assert.Matches("\n0 failed, \\d+ not checked, 0 passed\nincomplete ", result.Output);
    }

    [Theory]
    [InlineData("doctor --security --skip=backups", "there is no item \"backups\"")]
    [InlineData("doctor --skip=backup", "--skip needs --security")]
    [InlineData("top --interval=2m", "--interval is 1ms to 1m")]
    [InlineData("top --by=keys", "--by is calls or bytes")]
    public async Task Flag_Wrong_IsNamed(string command, string complaint) =>
        Assert.Contains(complaint, (await Tool.RunAsync(command.Split(' '))).Complaint, StringComparison.Ordinal);

    [Fact, SystemTest]
    public async Task CheckAndTop_GosEtcdWithoutTls_SayWhatShowsFromOutside()
    {
        string endpoint = $"--endpoints={(await go.ServerAsync()).Endpoint}";
        Dictionary<string, JsonNode> items = await CheckAsync(endpoint);
        Expect(items, "failed", "authentication", "plain-text", "client-tls", "clients-as-peers", "passwords-in-log", "audit",
            "encryption");
        Expect(items, "not checked", "data-dir-mode", "key-mode", "backup", "client-auto-tls");
        ToolResult top = await Tool.RunAsync("top", endpoint);
        Assert.Equal((1, ""), (top.Code, top.Output));
        Assert.Matches("it runs Go's etcd 3.4.\\d+, which does not count its callers", top.Complaint);
    }

    [Fact, SystemTest]
    public async Task Check_GosEtcdWithOneCaAndAWeakSuite_FindsBothByHandshakes()
    {
        using var folder = new TempDirectory();
        Assert.Equal(0, (await Tool.RunAsync("pki", "up", "--members=a=127.0.0.1", "--in-place", "--out", folder.Path)).Code);
        string ca = folder.Combine("a/ssl/ca.pem"), cert = folder.Combine("a/ssl/server.pem"), key = folder.Combine("a/ssl/server-key.pem");
        await using RealEtcd server = await RealEtcd.StartAsync(RealTool.Require("etcd", "etcd-server"), one =>
        [
            $"--listen-peer-urls=https://127.0.0.1:{one.PeerPort}", $"--initial-advertise-peer-urls=https://127.0.0.1:{one.PeerPort}",
            $"--initial-cluster={one.Name}=https://127.0.0.1:{one.PeerPort}",
            $"--peer-cert-file={cert}", $"--peer-key-file={key}", $"--peer-trusted-ca-file={ca}", "--peer-client-cert-auth", "--enable-v2",
            "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
        ]);
        Dictionary<string, JsonNode> items = await CheckAsync([$"--endpoints=http://{server.Endpoint}", .. ClientOf(folder.Path)]);
        Expect(items, "failed", "cipher-suites", "v2-api");
        Expect(items, "passed", "peer-tls", "peer-cert-auth", "peer-auto-tls");
        Assert.Equal("its peer port accepts the client certificate of this check",
            (string?)items["clients-as-peers"]["observations"]![0]!["evidence"]);
    }

    [Fact, SystemTest]
    public async Task CheckAndTop_ClusterOfPkiUp_ReportToRootOnlyAndTheFixesRun()
    {
        using var cluster = new ProcessCluster(OurProgram.Native("etcd"), ["a", "b", "c"]);
        cluster.PkiUp();
        cluster.Start();
        string[] root = [$"--endpoints={cluster["a"].ClientUrl}", "--command-timeout=1m", .. ClientOf(cluster.Folder.Path)];
        RealTool.Run("/bin/chmod", ["755", cluster.P("b/data"), cluster.P("b/ssl/peer-key.pem"), cluster.P("b/data/member/snap/db")])
            .Succeeded();
        string[] modes = ["data-dir-mode", "data-file-mode", "key-mode"];
        Dictionary<string, JsonNode> items = await CheckAsync(root);
        Expect(items, "passed", "client-tls", "client-cert-auth", "peer-cert-auth", "plain-text", "clients-as-peers", "expiry",
            "certificate-mode");
        Expect(items, "failed", ["authentication", "v2-api", "audit", "encryption", "backup", .. modes]);
        Assert.Matches("^not checked: [^\n]*\n?$", (await Tool.RunAsync([.. root, "doctor"])).Complaint);

        foreach (string id in modes)
            RealTool.Run("/bin/sh", ["-c", (string)items[id]["observations"]![0]!["command"]!]).Succeeded();
        foreach (string command in new[] { "user add root --no-password", "user add eve:pass", "auth enable" })
            Assert.Equal(0, (await Tool.RunAsync([.. root, .. command.Split(' ')])).Code);
        // A linearizable read lets each member apply that.
        Assert.Equal(0, (await Tool.RunAsync([.. root, "endpoint", "health", "--cluster"])).Code);
        Expect(await CheckAsync(root), "passed", ["authentication", "v2-api", .. modes]);
        ToolResult accepted = await Tool.RunAsync([.. root, "doctor", "--security", "--skip=audit,encryption,backup,data-dir-owner"]);
        Assert.True(accepted.Code == 0, accepted.Output);

        ToolResult asEve = await Tool.RunAsync([.. root, "--user=eve:pass", "doctor", "--security"]);
        Assert.Equal(2, asEve.Code);
        Assert.DoesNotContain("/ssl/server.pem", asEve.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("could not connect", (await Tool.RunAsync([.. root, "doctor"])).Output, StringComparison.Ordinal);
        Assert.Contains("add --user=root", (await Tool.RunAsync([.. root, "--user=eve:pass", "top"])).Complaint, StringComparison.Ordinal);

        string[] third = [$"--endpoints={cluster["c"].ClientUrl}", .. root[1..]];
        string shown = "";
        await Wait.UntilAsync(async () =>
        {
            Task<ToolResult> top = Tool.RunAsync([.. root, "top", "--interval=500ms"]);
            while (!top.IsCompleted)
                await Tool.RunAsync([.. third, "put", "/\u001b[2J/hot/key", "v"]);
            shown = (await top).Output;
            return shown.Contains("PREFIX", StringComparison.Ordinal) ? null : shown;
        });
        Assert.Matches("on a, b, c\n(?s:.*) root\n(?s:.*)PREFIX\n.*  /\\\\x1b\\[2J/hot/\n", shown);
    }

    private static string[] ClientOf(string folder) =>
        [$"--cacert={folder}/client/ca.pem", $"--cert={folder}/client/client.pem", $"--key={folder}/client/client-key.pem"];

    private static async Task<Dictionary<string, JsonNode>> CheckAsync(params string[] flags)
    {
        ToolResult result = await Tool.RunAsync(["doctor", "--security", "-w", "json", "--command-timeout=1m", .. flags]);
        Assert.True(result.Code == 1, result.ToString());
        return JsonNode.Parse(result.Output)!["items"]!.AsArray()
            .ToDictionary(static item => (string)item!["id"]!, static item => item!, StringComparer.Ordinal);
    }

    private static void Expect(Dictionary<string, JsonNode> items, string result, params string[] ids) =>
        Assert.All(ids, id => Assert.True((string?)items[id]["result"] == result, items[id].ToJsonString()));
}
