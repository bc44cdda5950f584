using Etcd.TestKit;

namespace Etcdutl.Tests;

[Collection(Tool.Servers)]
public sealed class CheckV2StoreTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData("v35-mixed")]
    [InlineData("v35-auth")]
    [InlineData("v35-crash")]
    [InlineData("v37-mixed")]
    public async Task Check_MemberThatNeverHadV2Keys_IsClean(string set) =>
        Assert.Equal(
            new ToolResult(0, "No custom content found in both v2store and WAL records.\n", ""),
            await Tool.RunAsync("check", "v2store", "--data-dir", Golden.Unpack(set, _folder.Path)));

    [Theory, SystemTest]
    [InlineData("1000", "detected custom v2 content in WAL records")]
    [InlineData("5", "detected custom v2 content in both v2store and WAL records")]
    public async Task Check_MemberWithV2Keys_SaysWhereTheyAre(string snapshotCount, string complaint)
    {
        await using RealEtcd member = await RealEtcd.StartAsync("--enable-v2", "--snapshot-count", snapshotCount);
        for (int i = 0; i < 10; i++)
        {
            RealTool.Run(
                RealTool.Require("etcdctl", "etcd-client"), ["--endpoints", $"http://{member.Endpoint}", "set", "a", $"{i}"],
                environment: new Dictionary<string, string> { ["ETCDCTL_API"] = "2" }).Succeeded();
        }
        await member.StopAsync();

        ToolResult result = await Tool.RunAsync("check", "v2store", "--data-dir", member.DataDirectory);

        Assert.Equal((1, $"Error: {complaint}"), (result.ExitCode, result.Error.Split('\n')[0]));
    }

    [Fact]
    public async Task Check_NoMember_IsNoGoodNews()
    {
        string missing = _folder.Combine("missing");

        Assert.Equal(
            new ToolResult(1, "", $"Error: open {Path.Combine(missing, "member", "wal")}: no such file or directory\n"),
            await Tool.RunAsync("check", "v2store", "--data-dir", missing));
    }

    public void Dispose() => _folder.Dispose();
}
