using Etcd.RaftChecks.Exploring;
using Etcd.RaftChecks.Model;

namespace Etcd.Raft.Tests.Simulation;

/// <summary>Fixed bounds for the explorer (sim/RaftChecks), with the options that the server ships.</summary>
public sealed class ExplorerTests
{
    /// <summary>An exploration that stops at its limit of states must have tried all orders of so many steps.</summary>
    private const int MinDepth = 10;

    public static TheoryData<string> Starts => [.. Enum.GetNames<StartKind>()];

    [Theory, SystemTest]
    [MemberData(nameof(Starts))]
    public void TwoMembers_WithACrashAndAnyOtherEvent_KeepAllRules(string start) =>
        Assert.All(Enum.GetNames<EventKind>(), other => AssertNoFinding(Explore(start, 2, $"Crash {other}")));

    [Theory, SystemTest]
    [InlineData("Election", "")]
    [InlineData("Steady", "Propose Crash")]
    [InlineData("Deposed", "Read")]
    [InlineData("Conflict", "Crash")]
    [InlineData("Lagging", "Compact Crash")]
    [InlineData("Purged", "Report Crash")]
    [InlineData("Growing", "Crash")]
    [InlineData("Shrinking", "Crash")]
    [InlineData("Outdated", "Timeout Crash")]
    public void ThreeMembers_KeepAllRules(string start, string events) => AssertNoFinding(Explore(start, 3, events));

    /// <summary>The leader proposes twice. The follower receives and saves, and then its acknowledgement arrives.</summary>
    [Fact]
    public void Failure_ComesWithAShortestTrace()
    {
        Exploration result = Explore("Steady", 2, "Propose Propose", Mutation.AcknowledgesTooMuch);

        Assert.Matches(@"(?s)^match: .*by these steps(\n[^\n]+){4}\n1: AppResp from 2[^\n]+$", result.Failure);
    }

    [Theory, SystemTest]
    [InlineData(Mutation.ReadsNeedNoQuorum, "Deposed", "Read", "stale read")]
    [InlineData(Mutation.HeartbeatCommitsUnmatched, "Steady", "Propose Heartbeat", "commit rule")]
    [InlineData(Mutation.EntriesAreNotSaved, "Steady", "Propose Crash", "match")]
    [InlineData(Mutation.VoteIsNotSaved, "Election", "Crash", "votes")]
    public void PlantedBug_IsFound(Mutation mutation, string start, string events, string rule) =>
        Assert.StartsWith(rule, Explore(start, 3, events, mutation).Failure, StringComparison.Ordinal);

    private static Exploration Explore(string start, int size, string events, Mutation? mutation = null)
    {
        EventKind[] kinds = [.. events.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Enum.Parse<EventKind>)];
        var bounds = new Bounds(Enum.Parse<StartKind>(start), size, Options.Shipped, kinds, MaxStates: 50_000);
        return new Explorer(bounds, mutation is { } bug ? Mutations.Plant(bug) : null).Run();
    }

    private static void AssertNoFinding(Exploration result) =>
        Assert.True(result is { IsComplete: true } or { Failure: null, Depth: >= MinDepth }, $"{result}");
}
