using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

/// <summary><c>member invite</c> and <c>member replace</c>.</summary>
[SystemTest]
public sealed class InviteTests(RealEtcdFixture go) : IDisposable
{
    private readonly OurMembers _members = new();

    public void Dispose() => _members.Dispose();

    [Fact]
    public async Task Invite_GosEtcd_SaysThatItMakesNoTokens()
    {
        ToolResult result = await Tool.RunAsync("member", "invite", "b", "--endpoints", (await go.ServerAsync()).Endpoint);

        Assert.Equal(1, result.Code);
        Assert.Contains("is Go's etcd, which makes no tokens", result.Complaint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ClusterWithoutTokens_ReplacesOnlyAMemberThatIsDown_ByALearner()
    {
        string endpoint = _members.Start(["a"], static _ => [])[0], url = $"http://127.0.0.1:{Ports.Next()}";
        await OurMembers.UntilAsync(endpoint, "was not created by `etcd init`", "member", "invite", "b");
        await OurMembers.UntilAsync(endpoint, "a is the only voter", "member", "replace", "a", "--force");
        await OurMembers.UntilAsync(endpoint, "no member is called b; the members are a", "member", "replace", "b");
        ToolResult added = await OurMembers.UntilAsync(endpoint, "added", "member", "add", "b", "--learner", $"--peer-urls={url}");
        string id = Regex.Match(added.Output, @"Member +(\w+)").Groups[1].Value, moved = $"http://127.0.0.1:{Ports.Next()}";

        ToolResult replaced = await OurMembers.UntilAsync(endpoint, "removed", "member", "replace", id, $"--peer-urls={moved}");

        Assert.Equal(0, replaced.Code);
        Assert.Contains($"ETCD_INITIAL_ADVERTISE_PEER_URLS=\"{moved}\"", replaced.Output, StringComparison.Ordinal);
        string list = (await OurMembers.UntilAsync(endpoint, $"{moved}, , true", "member", "list")).Output;
        Assert.DoesNotContain(url, list, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ManagedCluster_InvitesAndReplaces_WithTheTokenAsTheLastWord()
    {
        string[] ports = [$"--client-port={Ports.Next()}", $"--peer-port={Ports.Next()}"];
        SetUp("init", "a", $"--client-port={Ports.Next()}", $"--peer-port={Ports.Next()}");
        _members.Start("a");
        ToolResult invited = await AsRootAsync("member", "invite", "b", "--ttl=1h");
        SetUp("join", "b", [.. ports, LastWord(invited)]);
        ServerProcess b = _members.Start("b");
        await UntilAsync(static result => result.Output.Contains(", started, b,", StringComparison.Ordinal), "member", "list");
        await UntilAsync(static result => result.Code == 0, "endpoint", "status", "--cluster");

        string settings = _members.Folder.Combine("a/etcdctl.env"), snapshot = _members.Folder.Combine("a.db");
        File.WriteAllText(settings, Regex.Replace(File.ReadAllText(settings), "ENDPOINTS=.*", $"$0,https://127.0.0.1:{Ports.Next()}"));
        Assert.Equal(0, (await AsRootAsync("snapshot", "save", snapshot)).Code);
        File.WriteAllText(settings, Regex.Replace(File.ReadAllText(settings), ",https.*", ""));

        ToolResult running = await AsRootAsync("member", "replace", "b");
        Assert.Equal((1, "Error: nothing was changed: b is running; stop it first, or add --force\n"), (running.Code, running.Complaint));
        b.Kill();
        ToolResult json = await UntilAsync(static result => result.Code == 0, "member", "invite", "b", "-w", "json");
        ToolResult replaced = await AsRootAsync("member", "replace", "b");

        string? id = (string?)JsonNode.Parse(json.Output)!["replaces"];
        Assert.Contains($"{id} removed from cluster", replaced.Output, StringComparison.Ordinal);
        string flags = string.Join(' ', ports).Replace('=', ' ');
        Assert.Contains($"etcd join --name b --address 127.0.0.1 {flags}\n", replaced.Output, StringComparison.Ordinal);
        Assert.Contains("etcdctl pki rotate --stolen", replaced.Error, StringComparison.Ordinal);
        Directory.Delete(_members.Folder.Combine("b/data"), recursive: true);
        SetUp("join", "b", [.. ports, LastWord(replaced)]);
        Assert.Contains("removed from cluster", (await AsRootAsync("member", "replace", "b")).Output, StringComparison.Ordinal);
    }

    private static string LastWord(ToolResult result) => result.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)[^1];

    private void SetUp(string command, string name, params string[] more)
    {
        string[] flags = [$"--name={name}", "--address=127.0.0.1", $"--dir={_members.Folder.Combine(name)}"];
        RealTool.Run(OurProgram.Native("etcd"), [command, .. flags, .. more]).Succeeded();
        // With b as a voter, its end would be that of the quorum.
        string file = _members.Folder.Combine($"{name}/etcd.yaml");
        File.WriteAllText(
            file, File.ReadAllText(file).Replace("auto-promote-learners: true", $"log-outputs: ['{file}.log']", StringComparison.Ordinal));
    }

    private Task<ToolResult> AsRootAsync(params string[] command) => Tool.RunAsync(
        new ToolInput
        {
            Environment = File.ReadLines(_members.Folder.Combine("a/etcdctl.env")).Skip(1)
                .Select(static line => line["export ".Length..].Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]),
        },
        ["--dial-timeout=30s", "--command-timeout=30s", .. command]);

    private Task<ToolResult> UntilAsync(Func<ToolResult, bool> holds, params string[] command) =>
        Wait.ForAsync(() => AsRootAsync(command), holds, string.Join(' ', command));
}
