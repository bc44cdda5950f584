using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcdctl.Tests.Real;

/// <summary>What <c>lock</c> and <c>elect</c> do when their lease ends, and when the command that they run ends.</summary>
[SystemTest]
public class LockTests(RealEtcdFixture fixture)
{
    // The shortest lease that the server grants.
    private const string Ttl = "2";

    [Fact]
    public async Task Lock_ServerFreezesForLongerThanTheLease_SaysThatItIsLost()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        RunningTool holding = Tool.Start("lock", "a", "--ttl", Ttl, "--endpoints", server.Endpoint);
        await holding.OutputAsync("a/");

        server.Freeze();
        ToolResult result = await holding.Result;

        Assert.Equal((1, "Error: session expired\n"), (result.Code, result.Complaint));
    }

    [Fact]
    public async Task Lock_ServerFreezesForLongerThanTheLease_StopsTheCommand()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        RunningTool holding = Tool.Start(
            "lock", "a", "--ttl", Ttl, "--endpoints", server.Endpoint, "--", "sh", "-c", "trap 'echo asked to end; exit' TERM; echo begun; while :; do sleep 0.1; done");
        await holding.OutputAsync("begun");

        server.Freeze();
        ToolResult result = await holding.Result;

        Assert.Equal(1, result.Code);
        Assert.Equal("begun\nasked to end\n", result.Output);
        Assert.StartsWith("Error: session expired: ", result.Complaint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lock_LostWithoutStopOnLoss_LetsTheCommandFinish()
    {
        string endpoint = (await fixture.ServerAsync()).Endpoint;
        // The command revokes its own lease, whose ID ends the key, and outlives the next keep-alive.
        string script = $"ETCDCTL_API=3 {RealTool.Require("etcdctl", "etcd-client")} --endpoints {endpoint}"
            + " lease revoke ${ETCD_LOCK_KEY##*/} >/dev/null; sleep 2; echo finished";

        ToolResult result = await Tool.RunAsync(
            "lock", "kept", "--ttl=3", "--stop-on-loss=false", "--endpoints", endpoint, "--", "sh", "-c", script);

        Assert.Equal((0, "finished\n"), (result.Code, result.Output));
    }

    [Fact]
    public async Task Release_ThatGoesToAFrozenMember_IsRepeatedAtAnother()
    {
        RealEtcd server = await fixture.ServerAsync();
        using var members = new FreezingRelays(server.ClientPort);
        RunningTool holding = Tool.Start("lock", "released", "--endpoints", members.Endpoints);
        await holding.OutputAsync("released/");

        members.FreezeAt("released/"u8);
        ToolResult result = await holding.InterruptAsync();

        Assert.Equal((true, 0, ""), (members.HasFrozen, result.Code, result.Complaint));
        Assert.Equal("", (await Tool.RunAsync("get", "released/", "--prefix", "--endpoints", server.Endpoint)).Output);
    }

    [Theory]
    [InlineData("exit 7", 7, "Error: exit status 7\n")]
    [InlineData("exit 255", 255, "Error: exit status 255\n")]
    [InlineData("kill -KILL $$", 137, "Error: signal: killed\n")]
    public async Task Lock_CommandFails_ExitCodeIsTheCommands(string script, int code, string complaint)
    {
        string endpoint = (await fixture.ServerAsync()).Endpoint;

        ToolResult result = await Tool.RunAsync("lock", $"lock/{code}", "--endpoints", endpoint, "--", "sh", "-c", script);

        Assert.Equal((code, complaint), (result.Code, result.Complaint));
    }
}
