using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdctl.Tests.Pki;

/// <summary><c>pki up</c>, <c>pki check</c> and <c>pki rotate</c> with a running cluster of Debian's etcd.</summary>
public sealed class UpTests
{
    [Fact, SystemTest]
    public async Task Up_ThreeMembers_ClusterRunsChecksCleanAndSurvivesARotation()
    {
        using SecureCluster cluster = await SecureCluster.StartAsync();

        // Go's etcdctl and ours, over mutual TLS. The command works exactly as it was printed.
        Assert.Contains("is healthy", Output(cluster.Etcdctl("endpoint", "health")), StringComparison.Ordinal);
        cluster.Etcdctl("put", "k", "before").Succeeded();
        string[] printed = cluster.NextCommands[^1].Split(' ');
        Assert.Equal("etcdctl", printed[0]);
        ToolResult health = await Tool.RunAsync(printed[1..]);
        Assert.True(health.Code == 0, health.Error + cluster.Logs);
        string[] curl = ["-s", "--noproxy", "*", "--cacert", cluster.P("client/ca.pem"), "--cert", cluster.P("client/client.pem"), "--key", cluster.P("client/client-key.pem"), $"https://127.0.0.2:{cluster.ClientPort}/v3/kv/range", "-d", """{"key":"aw=="}"""];
        Assert.Contains("YmVmb3Jl", RealTool.Run(RealTool.Require("curl", "curl"), curl).Succeeded().Output, StringComparison.Ordinal);

        await AssertCleanAsync(cluster);

        // Each stage, followed by what the command says to do next. The cluster answers all the time.
        await RotateAsync(cluster, 1);
        await cluster.RollAsync();
        Assert.Contains("before", Output(cluster.Etcdctl("get", "k")), StringComparison.Ordinal);
        await RotateAsync(cluster, 2);
        cluster.Etcdctl("put", "k", "after").Succeeded(); // New certificates, no restart.
        await RotateAsync(cluster, 3);
        await cluster.RollAsync();
        Assert.Contains("after", Output(cluster.Etcdctl("get", "k")), StringComparison.Ordinal);
        await AssertCleanAsync(cluster);
        // A member that is stopped in the middle of a handshake is rejected too (EOF); but no certificate may be refused.
        Assert.DoesNotContain(cluster.Logs.Split('\n'), static line =>
            line.Contains("rejected connection", StringComparison.Ordinal) && (line.Contains("tls: ", StringComparison.Ordinal) || line.Contains("x509", StringComparison.Ordinal)));
        await AssertOnlyMembersPassAsync(cluster);
    }

    /// <summary>The commands of docs/secure/pki.md on a cluster of our members that is being written to: no restart, and no write fails.</summary>
    [Fact, SystemTest]
    public async Task Rotate_OurMembersUnderLoad_NoRestartAndNoFailure()
    {
        using SecureCluster cluster = await SecureCluster.StartAsync(OurProgram.Native("etcd"));
        string stale = cluster.P("stale.pem");
        File.Copy(cluster.P("client/client.pem"), stale);
        var pair = new TestPair(cluster.P("client/client.pem"), cluster.P("client/client-key.pem"), "");
        await using var writers = new SecureWriters(
            [.. Enumerable.Range(1, 3).Select(i => $"127.0.0.{i}:{cluster.ClientPort}")], cluster.P("client/ca.pem"), [pair, pair, pair, pair], [pair, pair]);
        await writers.WaitForEachAsync();
        foreach (int stage in (int[])[1, 2, 3])
        {
            await RotateAsync(cluster, stage);
            await writers.WaitForEachAsync();
        }
        await AssertCleanAsync(cluster);
        Etcd.TestKit.ToolResult refused = await SecureWriters.PutByCurlAsync($"127.0.0.1:{cluster.ClientPort}", cluster.P("client/ca.pem"), pair with { Cert = stale }, "stale");
        Assert.Contains("unknown ca", refused.Error, StringComparison.OrdinalIgnoreCase);
        await AssertOnlyMembersPassAsync(cluster);
    }

    [Fact, SystemTest]
    public async Task Rotate_ClientWithItsOldCertificate_IsNamedUntilItHasSwitched()
    {
        using SecureCluster cluster = await SecureCluster.StartAsync(OurProgram.Native("etcd"));
        await cluster.UpAsync(SecureCluster.Members, "--client-name", "coredns");
        Assert.True(Passes(cluster, cluster.ClientPort, "clients/coredns/client"));
        await RotateAsync(cluster, 1);
        await RotateAsync(cluster, 2);
        string warning = (await Tool.RunAsync("pki", "rotate", "--out", cluster.Folder)).Error;
        Assert.StartsWith("warning: \"coredns\" at 127.0.0.1 still uses a certificate from \"etcd CA ", warning, StringComparison.Ordinal);
        Assert.True(Passes(cluster, cluster.ClientPort, "clients/coredns/client"));
        Assert.Equal("", (await Tool.RunAsync("pki", "rotate", "--out", cluster.Folder, "--stage", "3")).Error);
    }

    [Fact]
    public async Task Up_BadArguments_SayTheForm()
    {
        using var folder = new TempDirectory();
        Assert.Equal(128, (await Tool.RunAsync("pki", "up")).Code);
        ToolResult result = await Tool.RunAsync("pki", "up", "--members", "a", "--out", folder.Path);
        Assert.Equal(1, result.Code);
        Assert.Contains("hint: --members takes name=address", result.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        result = await Tool.RunAsync("pki", "up", "--members", "a=10.0.0.1", "--out", folder.Path, "--key-type", "rsa-1024");
        Assert.Equal(1, result.Code);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        foreach (string flag in new[] { "--life=-5h", "--ca-life=0s" })
        {
            result = await Tool.RunAsync("pki", "up", "--members", "a=10.0.0.1", "--out", folder.Path, flag);
            Assert.Equal(1, result.Code);
            Assert.Contains($"hint: {flag.Split('=')[0]} is a length of time", result.Error, StringComparison.Ordinal);
            Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        }
    }

    [Fact]
    public async Task Up_Json_ForScripts()
    {
        using var folder = new TempDirectory();
        ToolResult result = await Tool.RunAsync("pki", "up", "--members", "a=10.0.0.1", "--out", folder.Path, "-w", "json");
        using var json = System.Text.Json.JsonDocument.Parse(result.Output);
        Assert.All(json.RootElement.GetProperty("actions").EnumerateArray(), static action => Assert.Equal("created", action.GetProperty("outcome").GetString()));
        Assert.Contains("scp -pr", json.RootElement.GetProperty("next").ToString(), StringComparison.Ordinal);
    }

    private static async Task AssertOnlyMembersPassAsync(SecureCluster cluster)
    {
        string[] callers = ["c/ssl/peer", "c/ssl/server", "client/client"];
        Assert.Equal([true, false, false], callers.Select(caller => Passes(cluster, cluster.PeerPort, caller)));
        await cluster.UpAsync("a=127.0.0.1,b=127.0.0.2");
        Assert.Equal([false, false, true], callers.Select(caller => Passes(cluster, cluster.ClientPort, caller)));
        Assert.False(Passes(cluster, cluster.PeerPort, "c/ssl/peer"));
        Assert.True(Passes(cluster, cluster.PeerPort, "b/ssl/peer"));
    }

    private static bool Passes(SecureCluster cluster, int port, string pair) => RealTool.Run(
        RealTool.Require("curl", "curl"),
        ["-skf", "--http1.1", "--noproxy", "*", "--cert", cluster.P(pair + ".pem"), "--key", cluster.P(pair + "-key.pem"),
            $"https://127.0.0.1:{port}/version"]).ExitCode == 0;

    private static async Task RotateAsync(SecureCluster cluster, int stage)
    {
        ToolResult result = await Tool.RunAsync("pki", "rotate", "--out", cluster.Folder, "--stage", stage.ToString());
        Assert.True(result.Code == 0, result.Error);
        Assert.Contains("Next:", result.Output, StringComparison.Ordinal);
    }

    private static async Task AssertCleanAsync(SecureCluster cluster)
    {
        ToolResult check = await Tool.RunAsync(
            "pki", "check", cluster.P("client"), cluster.P("a/ssl"), "--endpoint", $"https://127.0.0.3:{cluster.ClientPort}");
        Assert.True(check.Code == 0, check.Output);
        Assert.DoesNotContain("error", check.Output, StringComparison.Ordinal);
        Assert.Contains("accepts " + cluster.P("client/client.pem"), check.Output, StringComparison.Ordinal);
    }

    private static string Output(Etcd.TestKit.ToolResult result) => result.Output + result.Error;
}
