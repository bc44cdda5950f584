using System.Text.Json.Nodes;

namespace Etcdctl.Tests.Real;

/// <summary><c>member ok-to-stop</c> against running members; its rule is tested in Etcd.Doctor.Tests.</summary>
[SystemTest]
public sealed class OkToStopTests : IDisposable
{
    private readonly OurMembers _members = new();

    public void Dispose() => _members.Dispose();

    [Fact]
    public async Task OkToStop_AskedAtTheMemberItself_FollowsTheOtherVoters()
    {
        string[] endpoints = _members.Start(["a", "b", "c"], static _ => []);
        string own = endpoints[0];
        Assert.Equal(0, (await OurMembers.UntilAsync(own, "a: 2 of 3 voters would be left healthy", "member", "ok-to-stop", "a")).Code);
        Assert.Equal(1, (await OurMembers.UntilAsync(own, "1 of 3 voters would be left,", "member", "ok-to-stop", "a", "b")).Code);

        // A call that is forwarded to a dead leader would wait for its timeout.
        _members.Kill(await LeadsAsync(endpoints[2]) ? 1 : 2);

        Assert.Equal(1, (await OurMembers.UntilAsync(own, "does not respond", "member", "ok-to-stop", "a")).Code);
    }

    [Fact]
    public async Task OkToStop_ForThreeMembersAtOnce_AgreesForOne()
    {
        string[] names = ["a", "b", "c"], endpoints = _members.Start(names, static _ => []);
        foreach (string name in names)
            await OurMembers.UntilAsync(endpoints[0], $"{name}: 2 of 3 voters would be left", "member", "ok-to-stop", name, "--no-reserve");

        ToolResult[] results = await Task.WhenAll(names.Select((name, i) => Task.Run(() => AskAsync(name, i))));

        int winner = Assert.Single(results.Index(), static each => each.Item.Code == 0).Index, other = (winner + 1) % names.Length;
        Assert.Equal(0, (await AskAsync(names[winner], other)).Code);
        Assert.Contains($"{names[winner]} got permission", (await AskAsync(names[other], other)).Output, StringComparison.Ordinal);

        Task<ToolResult> AskAsync(string name, int at) =>
            Tool.RunAsync("member", "ok-to-stop", name, $"--endpoints={endpoints[at]}", "--command-timeout=30s");
    }

    private static async Task<bool> LeadsAsync(string endpoint)
    {
        ToolResult printed = await OurMembers.UntilAsync(endpoint, "\"leader\"", "endpoint", "status", "-w=json");
        JsonNode status = JsonNode.Parse(printed.Output)![0]!["Status"]!;
        return (ulong?)status["leader"] == (ulong)status["header"]!["member_id"]!;
    }
}
