namespace Etcdctl.Tests.V2;

/// <summary>Which of the two APIs a command line is for.</summary>
public sealed class ApiChoiceTests
{
    [Theory]
    [InlineData("-C http://127.0.0.1:1 --no-sync get a", "-C")]
    [InlineData("--endpoints http://127.0.0.1:1 --ca-file=nosuch get a", "--ca-file")]
    [InlineData("-cert-file nosuch get a", "-cert-file")]
    [InlineData("--endpoints http://127.0.0.1:1 cluster-health", "cluster-health")]
    [InlineData("--endpoints=http://127.0.0.1:1 --debug ls", "ls")]
    [InlineData("set", "set")]
    public async Task Unset_SomethingOfV2InTheLine_RunsV2AndSaysSo(string line, string sign)
    {
        ToolResult result = await Tool.RunAsync(line.Split(' '));

        Assert.StartsWith($"hint: \"{sign}\" belongs to the v2 API, so this runs as with ETCDCTL_API=2\n", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("get --endpoints 127.0.0.1:1 --command-timeout 50ms ls")]
    [InlineData("--endpoints ls --command-timeout 50ms get a")]
    [InlineData("put ls")]
    [InlineData("help")]
    public async Task Unset_NothingOfV2InTheLine_RunsV3(string line) =>
        Assert.DoesNotContain("v2", (await Tool.RunAsync(line.Split(' '))).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Set_To3_V2CommandIsUnknown()
    {
        ToolResult result = await RunAsync("3", "cluster-health");

        Assert.Equal((1, "Error: unknown command \"cluster-health\" for \"etcdctl\"\nRun 'etcdctl --help' for usage.\n"), (result.Code, result.Error));
    }

    [Fact]
    public async Task Set_ToAnythingElse_IsRefused()
    {
        ToolResult result = await RunAsync("4", "get", "a");

        Assert.Equal((1, "unsupported API version 4\n"), (result.Code, result.Error));
    }

    private static Task<ToolResult> RunAsync(string api, params string[] words) =>
        Tool.RunAsync(new ToolInput { Environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = api } }, words);
}
