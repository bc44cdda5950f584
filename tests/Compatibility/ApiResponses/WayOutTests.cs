using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ApiResponses;

/// <summary>Follows docs/start/migrating.md#if-the-members-differ, with authentication on.</summary>
public sealed class WayOutTests
{
    private const string Differ = "the members have different data";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SplitCluster_EndsWithTheChosenData(bool keepsGo)
    {
        string go = GoProgram.Find("3.5").Path;
        using var cluster = new ProcessCluster([EtcdProgram.Ours, go, go], "--bcrypt-cost=4");
        await SplitAsync(cluster.Members[1]);
        EtcdProcess right = cluster.Members[keepsGo ? 1 : 0];
        EtcdProcess[] wrong = [.. cluster.Members.Where(member => member.Program != right.Program)];
        Assert.Contains(Differ, Try(right.Endpoint, "doctor").Output, StringComparison.Ordinal);

        Run(cluster.Endpoints, "move-leader", IdOf(right));
        foreach (EtcdProcess member in wrong)
        {
            Run(right.Endpoint, "member", "remove", IdOf(member));
            member.WaitForEnd();
        }
        EtcdProcess[] added = [.. wrong.Select(_ => Add(cluster, right))];

        Assert.All(added, member => Assert.Equal(keepsGo, Run(member.Endpoint, "get", "b").Length > 0));
        string report = Try(right.Endpoint, "doctor").Output;
        Assert.Contains("3 members", report, StringComparison.Ordinal);
        Assert.DoesNotContain(Differ, report, StringComparison.Ordinal);
    }

    /// <summary>A user without rights puts the key b in a nested transaction, which only Go's members apply.</summary>
    private static async Task SplitAsync(EtcdProcess go)
    {
        foreach (string command in (string[])["user add root:secret", "user add ann:secret", "auth enable"])
            go.Ctl.Run(command.Split(' '));
        using var client = new RawClient(go.Endpoint, certificate: null);
        Response login = await client.SendAsync(new("", "Authenticate", new AuthenticateRequest { Name = "ann", Password = "secret" }));
        var put = new Call("ann", "Txn", TxnRequest.Parser.ParseJson(DisputeTests.NestedPut));
        Assert.Equal("", (await client.SendAsync(put, login.Single<AuthenticateResponse>().Token)).Error);
    }

    private static EtcdProcess Add(ProcessCluster cluster, EtcdProcess leader)
    {
        int port = Ports.Next();
        string settings = Run(leader.Endpoint, "member", "add", $"m{port}", $"--peer-urls=http://127.0.0.1:{port}");
        EtcdProcess member = cluster.Join(leader.Program, $"m{port}", port, settings.Split("ETCD_INITIAL_CLUSTER=")[1].Split('"')[1]);
        // Go's etcd exits if the member that it asks has not applied the addition yet.
        foreach (EtcdProcess other in cluster.Members.Where(other => other != member && other.Program == leader.Program))
            other.LastRun.WaitUntil(() => other.Log.Contains($"127.0.0.1:{port}", StringComparison.Ordinal), "it lacks the new member");
        member.Start();
        return member;
    }

    private static string IdOf(EtcdProcess member) => Run(member.Endpoint, "endpoint", "status").Split(", ")[1];

    /// <summary>Repeats a command, because a cluster rejects changes of its members for five seconds after one has connected.</summary>
    private static string Run(string endpoints, params string[] command)
    {
        ToolResult? result = null;
        Wait.Until(() => (result = Try(endpoints, command)).ExitCode == 0, string.Join(' ', command), () => result!.Error);
        return result!.Output;
    }

    private static ToolResult Try(string endpoints, params string[] command) =>
        RealTool.Run(OurProgram.Native("etcdctl"), [$"--endpoints={endpoints}", "--user=root:secret", "--command-timeout=1m", .. command]);
}
