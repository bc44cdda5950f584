using ClusterFaults.Hosts;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>A few seconds of <c>benchmarks/Load/floods</c>, which has the rules and makes the long runs.</summary>
public sealed class FloodTests
{
    /// <summary>Longer than the five seconds after which a member cuts off a client that has stalled.</summary>
    private const string Seconds = "8";

    /// <summary>Each pair presses on two uses of memory at once. The first has once run a member out of memory.</summary>
    [Theory]
    [InlineData("leader", "watched-deletion-of-many-keys+unfinished-json-bodies")]
    [InlineData("follower", "unread-watch-responses+txns-of-many-reads", Explicit = true)]
    [InlineData("follower", "large-puts+unfinished-json-bodies", Explicit = true)]
    [InlineData("leader", "long-grpc-headers+v2-reads", Explicit = true)]
    [InlineData("leader", "short-lists+websockets-that-stall", Explicit = true)]
    public void TwoFloods_OnThreeMembersWith256Megabytes_OrdinaryRequestsAreServed(string member, string floods) =>
        AssertServed(member, floods);

    [Fact(Explicit = true)]
    public void EveryFlood_WithItsNeighbourInTheList_OrdinaryRequestsAreServed()
    {
        string[] names = Run("--list").Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.NotEmpty(names);
        Assert.All(
            names, (name, place) => AssertServed(place % 2 == 0 ? "leader" : "follower", $"{name}+{names[(place + 1) % names.Length]}"));
    }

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

    private static void AssertServed(string member, string floods) =>
        Assert.EndsWith("| ok |\n", Flood("--members", "3", "--at", member, "--seconds", Seconds, floods).Succeeded().Output);

    /// <summary>The patience is that of a busy machine: these tests look for starvation, not for speed.</summary>
    private static ToolResult Flood(params string[] arguments) => Run(["--server", Programs.Ours, "--patience", "25", .. arguments]);

    private static ToolResult Run(params string[] arguments)
    {
        string output = Path.GetRelativePath(Path.Combine(Golden.Root, "../Crash/ClusterFaults"), AppContext.BaseDirectory);
        string load = Path.Combine(Golden.Root, "../../benchmarks/Load", output, "Load");
        // A run has limits of its own, which add up to more than a tool's usual minute.
        return RealTool.Run(load, ["floods", .. arguments], limit: TimeSpan.FromMinutes(4));
    }
}
