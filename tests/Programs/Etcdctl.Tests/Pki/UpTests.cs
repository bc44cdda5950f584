using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdctl.Tests.Pki;

/// <summary><c>pki up</c>, <c>pki check</c> and <c>pki rotate</c> with a running cluster of Debian's etcd.</summary>
public sealed class UpTests
{
    private static readonly string[] s_names = ["a", "b", "c"];

    [Fact]
    public async Task Up_ThatRevokesNoneOfThoseLeftOut_IsIncomplete()
    {
        using var folder = new TempDirectory();
        Assert.Equal(0, (await Tool.RunAsync("pki", "up", "--members", "a=10.0.0.1,b=10.0.0.2,c=10.0.0.3", "--out", folder.Path)).Code);

        ToolResult result = await Tool.RunAsync("pki", "up", "--members", "a=10.0.0.1", "--out", folder.Path);

        Assert.Equal(3, result.Code);
        Assert.Contains("nobody was revoked", result.Error, StringComparison.Ordinal);
    }

    [Fact, SystemTest]
    public async Task Up_TokenWithShellSyntax_IsReadBackAsText()
    {
        const string Token = @"a""$(echo b)`echo c`\";
        using var folder = new TempDirectory();
        Assert.Equal(0, (await Tool.RunAsync("pki", "up", "--members", "a=10.0.0.1", "--token", Token, "--out", folder.Path)).Code);

        string script = $". {folder.Combine("a/etcd.conf")}; printf %s \"$ETCD_INITIAL_CLUSTER_TOKEN\"";

        Assert.Equal(Token, RealTool.Run("/bin/sh", ["-c", script]).Succeeded().Output);
    }

    [Fact, SystemTest]
    public async Task Up_ThreeMembers_ClusterRunsChecksCleanAndSurvivesARotation()
    {
        using var cluster = new ProcessCluster(EtcdProgram.Debian(), s_names);
        string nextCommands = cluster.PkiUp().Split("Next:\n")[1];
        cluster.Start();

        // Go's etcdctl and ours, over mutual TLS. The command works exactly as it was printed.
        Assert.Contains("is healthy", Output(GoEtcdctl(cluster, "endpoint", "health")), StringComparison.Ordinal);
        GoEtcdctl(cluster, "put", "k", "before").Succeeded();
        string[] printed = nextCommands.TrimEnd().Split('\n')[^1].Trim().Split(' ');
        Assert.Equal("etcdctl", printed[0]);
        ToolResult health = await Tool.RunAsync(printed[1..]);
        Assert.True(health.Code == 0, health.Error + cluster.Logs);
        string[] curl = ["-s", "--noproxy", "*", "--cacert", cluster.P("client/ca.pem"), "--cert", cluster.P("client/client.pem"),
            "--key", cluster.P("client/client-key.pem"), $"{cluster["b"].ClientUrl}/v3/kv/range", "-d", """{"key":"aw=="}"""];
        Assert.Contains("YmVmb3Jl", RealTool.Run(RealTool.Require("curl", "curl"), curl).Succeeded().Output, StringComparison.Ordinal);

        await AssertCleanAsync(cluster);

        // Each stage, followed by what the command says to do next. The cluster answers all the time.
        await RotateAsync(cluster, 1);
        Roll(cluster);
        Assert.Contains("before", Output(GoEtcdctl(cluster, "get", "k")), StringComparison.Ordinal);
        await RotateAsync(cluster, 2);
        GoEtcdctl(cluster, "put", "k", "after").Succeeded(); // New certificates, no restart.
        await RotateAsync(cluster, 3);
        Roll(cluster);
        Assert.Contains("after", Output(GoEtcdctl(cluster, "get", "k")), StringComparison.Ordinal);
        await AssertCleanAsync(cluster);
        // A member that is stopped in the middle of a handshake is rejected too (EOF); but no certificate may be refused.
        Assert.DoesNotContain(cluster.Members.SelectMany(static member => member.LastRun.Log.Split('\n')), static line =>
            line.Contains("rejected connection", StringComparison.Ordinal) && (line.Contains("tls: ", StringComparison.Ordinal) || line.Contains("x509", StringComparison.Ordinal)));
        AssertOnlyMembersPass(cluster);
    }

    /// <summary>The commands of docs/secure/pki.md on a cluster of our members that is being written to: no restart, and no write fails.</summary>
    [Fact, SystemTest]
    public async Task Rotate_OurMembersUnderLoad_NoRestartAndNoFailure()
    {
        using var cluster = new ProcessCluster(OurProgram.Native("etcd"), s_names);
        cluster.PkiUp();
        cluster.Start();
        string stale = cluster.P("stale.pem");
        File.Copy(cluster.P("client/client.pem"), stale);
        var pair = new TestPair(cluster.P("client/client.pem"), cluster.P("client/client-key.pem"), "");
        await using var writers = new SecureWriters(
            cluster.Endpoints.Split(','), cluster.P("client/ca.pem"), [pair, pair, pair, pair], [pair, pair]);
        await writers.WaitForEachAsync();
        foreach (int stage in (int[])[1, 2, 3])
        {
            await RotateAsync(cluster, stage);
            await writers.WaitForEachAsync();
        }
        await AssertCleanAsync(cluster);
        Etcd.TestKit.ToolResult refused =
            await SecureWriters.PutByCurlAsync(cluster["a"].Endpoint, cluster.P("client/ca.pem"), pair with { Cert = stale }, "stale");
        Assert.Contains("unknown ca", refused.Error, StringComparison.OrdinalIgnoreCase);
        AssertOnlyMembersPass(cluster);
    }

    [Fact, SystemTest]
    public async Task Rotate_ClientWithItsOldCertificate_IsNamedUntilItHasSwitched()
    {
        using var cluster = new ProcessCluster(OurProgram.Native("etcd"), s_names);
        cluster.PkiUp();
        cluster.Start();
        cluster.PkiUp("--client-name", "coredns");
        Assert.True(Passes(cluster, cluster["a"].ClientPort, "clients/coredns/client"));
        await RotateAsync(cluster, 1);
        await RotateAsync(cluster, 2);
        string warning = (await Tool.RunAsync("pki", "rotate", "--out", cluster.Folder.Path)).Error;
        Assert.StartsWith("warning: \"coredns\" at 127.0.0.1 still uses a certificate from \"etcd CA ", warning, StringComparison.Ordinal);
        Assert.True(Passes(cluster, cluster["a"].ClientPort, "clients/coredns/client"));
        Assert.Equal("", (await Tool.RunAsync("pki", "rotate", "--out", cluster.Folder.Path, "--stage", "3")).Error);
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

    /// <summary>Runs Debian's etcdctl with the client certificate of the set-up.</summary>
    private static Etcd.TestKit.ToolResult GoEtcdctl(ProcessCluster cluster, params string[] arguments) => cluster.Ctl.Try([
        "--cacert", cluster.P("client/ca.pem"), "--cert", cluster.P("client/client.pem"), "--key", cluster.P("client/client-key.pem"),
        .. arguments]);

    /// <summary>Restarts the members one after the other, as the rotation asks for where they run Go's etcd.</summary>
    private static void Roll(ProcessCluster cluster)
    {
        foreach (EtcdProcess member in cluster.Members)
        {
            member.Stop();
            member.Start();
        }
    }

    private static void AssertOnlyMembersPass(ProcessCluster cluster)
    {
        string[] callers = ["c/ssl/peer", "c/ssl/server", "client/client"];
        Assert.Equal([true, false, false], callers.Select(caller => Passes(cluster, cluster["a"].PeerPort, caller)));
        cluster.PkiUp("--members", "a=127.0.0.1,b=127.0.0.2");
        Assert.Equal([false, false, true], callers.Select(caller => Passes(cluster, cluster["a"].ClientPort, caller)));
        Assert.False(Passes(cluster, cluster["a"].PeerPort, "c/ssl/peer"));
        Assert.True(Passes(cluster, cluster["a"].PeerPort, "b/ssl/peer"));
    }

    private static bool Passes(ProcessCluster cluster, int port, string pair) => RealTool.Run(
        RealTool.Require("curl", "curl"),
        ["-skf", "--http1.1", "--noproxy", "*", "--cert", cluster.P(pair + ".pem"), "--key", cluster.P(pair + "-key.pem"),
            $"https://127.0.0.1:{port}/version"]).ExitCode == 0;

    private static async Task RotateAsync(ProcessCluster cluster, int stage)
    {
        ToolResult result = await Tool.RunAsync("pki", "rotate", "--out", cluster.Folder.Path, "--stage", stage.ToString());
        Assert.True(result.Code == 0, result.Error);
        Assert.Contains("Next:", result.Output, StringComparison.Ordinal);
    }

    private static async Task AssertCleanAsync(ProcessCluster cluster)
    {
        ToolResult check = await Tool.RunAsync(
            "pki", "check", cluster.P("client"), cluster.P("a/ssl"), "--endpoint", cluster["c"].ClientUrl);
        Assert.True(check.Code == 0, check.Output);
        Assert.DoesNotContain("error", check.Output, StringComparison.Ordinal);
        Assert.Contains("accepts " + cluster.P("client/client.pem"), check.Output, StringComparison.Ordinal);
    }

    private static string Output(Etcd.TestKit.ToolResult result) => result.Output + result.Error;
}
