using Crash.Hosts;
using Etcd.TestKit;

namespace Crash;

/// <summary>A few seconds of <c>benchmarks/Load/floods</c>, which has the rules and makes the long runs.</summary>
public sealed class FloodTests
{
    /// <summary>Each pair presses on two uses of memory at once.</summary>
    [Theory]
    [InlineData("follower", "large-puts+unfinished-json-bodies")]
    [InlineData("leader", "long-grpc-headers+v2-reads")]
    [InlineData("leader", "short-lists+websockets-that-stall")]
    [InlineData("follower", "unread-watch-responses+txns-of-many-reads")]
    public void TwoFloods_OnThreeMembersWith256Megabytes_OrdinaryRequestsAreServed(string member, string floods) =>
        Assert.EndsWith("| ok |\n", Flood("--members", "3", "--at", member, "--seconds", "2", floods).Succeeded().Output);

    [Fact]
    public void Verdict_OrdinaryRequestsAreRejected_Fails()
    {
        using var folder = new TempDirectory();
        File.WriteAllText(folder.Combine("limits"), "- prefix: steady/\n  requests-per-second: 1\n");
        ToolResult result = Flood("--seconds", "1", "long-grpc-headers", "--", "--limits-file", folder.Combine("limits"));
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("m0 rejected an ordinary request", result.Output);
    }

    [Fact]
    public void Verdict_TheFloodsRouteIsOff_Fails()
    {
        ToolResult result = Flood("--seconds", "1", "json-watchers-that-stall", "--", "--enable-grpc-gateway=false");
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("sends a wrong request: HTTP status 404", result.Output);
    }

    /// <summary>The patience is that of a busy machine: these tests look for starvation, not for speed.</summary>
    private static ToolResult Flood(params string[] arguments)
    {
        string output = Path.GetRelativePath(Path.Combine(Golden.Root, "../Crash"), AppContext.BaseDirectory);
        string load = Path.Combine(Golden.Root, "../../benchmarks/Load", output, "Load");
        return RealTool.Run(load, ["floods", "--server", Programs.Ours, "--patience", "25", .. arguments]);
    }
}
