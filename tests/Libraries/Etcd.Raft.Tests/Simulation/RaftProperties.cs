using Etcd.Foundation;
using Etcd.RaftChecks.Model;
using Etcd.RaftChecks.Schedules;
using Etcd.Simulation.Scheduling;

namespace Etcd.Raft.Tests.Simulation;

/// <summary>Fixed seeds of Raft's random schedules (sim/RaftChecks).</summary>
/// <remarks>RAFT_SIM_SEED runs the seeds from that one on, and RAFT_SIM_SEEDS that many.</remarks>
public sealed class RaftProperties
{
    private static readonly ulong s_firstSeed = FromEnvironment("RAFT_SIM_SEED", 1);
    private static readonly ulong s_seeds = FromEnvironment("RAFT_SIM_SEEDS", 500);

    [Fact]
    public void RandomSchedules_AnySeed_KeepAllPromisesAndRecover()
    {
        ulong committed = 0;
        ulong stuck = 0;
        for (ulong seed = s_firstSeed; seed < s_firstSeed + s_seeds; seed++)
        {
            var run = new RandomRun(seed);
            if (Record.Exception(() => stuck += run.Run() ? 0u : 1) is { } failure)
                Assert.Fail($"./dev sim raft --seed {seed}: {failure}\n{run.Cluster}");
            committed += run.Cluster.History.Committed.Index;
        }
        Assert.True(stuck <= 1 + s_seeds / 200, $"{stuck} of {s_seeds} clusters could not elect anybody any more");
        // A schedule in which nothing happens proves nothing.
        Assert.True(committed > s_seeds * 30, $"only {committed} entries were committed in {s_seeds} runs");
    }

    [Theory, SystemTest]
    [InlineData(Mutation.VoteIsNotSaved, "votes")]
    [InlineData(Mutation.EntriesAreNotSaved, "match")]
    [InlineData(Mutation.AcknowledgesTooMuch, "match")]
    [InlineData(Mutation.VotesForOutdatedLog, "leader completeness")]
    [InlineData(Mutation.AppendsWithoutCheck, "log matching")]
    [InlineData(Mutation.HeartbeatCommitsUnmatched, "commit rule")]
    [InlineData(Mutation.CommitsOldTermsByCounting, "commit rule")]
    [InlineData(Mutation.ReadsNeedNoQuorum, "stale read")]
    [InlineData(Mutation.RejectedVotesCount, "election safety")]
    [InlineData(Mutation.CountsEarlierAcknowledgements, "match")]
    [InlineData(Mutation.CommitsUnconfirmedEntries, "state machine safety")]
    public void RandomSchedules_PlantedBug_IsFound(Mutation mutation, string rule)
    {
        const int MaxSeeds = 5000;
        IEnumerable<InvariantException> findings = Enumerable.Range(1, MaxSeeds)
            .Select(seed => Record.Exception(() => new RandomRun((ulong)seed, Mutations.Plant(mutation)).Run()))
            .OfType<InvariantException>();

        Assert.True(findings.Any(found => found.Message.StartsWith(rule, StringComparison.Ordinal)), $"not found by {MaxSeeds} seeds");
    }

    [Fact]
    public void EachOption_IsDrawnOrExcused()
    {
        string[] excused =
        [
            // These belong to the member, or decide nothing.
            nameof(RaftConfig.Id), nameof(RaftConfig.Storage), nameof(RaftConfig.Applied), nameof(RaftConfig.Logger),
            nameof(RaftConfig.Dialect),
            // Leases need clocks that hardly drift, and unchecked changes need a caller that checks them. The server uses neither.
            nameof(RaftConfig.ReadOnlyOption), nameof(RaftConfig.DisableConfChangeValidation),
        ];
        var storage = new RaftChecks.Model.Storage(new Disk(new LogPrefix()));
        var random = new SimRandom(1);
        RaftConfig[] drawn = [.. Enumerable.Range(0, 100).Select(i => Options.Draw(random, checkQuorum: i % 2 == 0).For(1, storage))];

        IEnumerable<string> constant = typeof(RaftConfig).GetProperties()
            .Where(option => drawn.Select(option.GetValue).Distinct().Count() == 1).Select(static option => option.Name);

        Assert.Equal(excused.Order(StringComparer.Ordinal), constant.Order(StringComparer.Ordinal));
    }

    private static ulong FromEnvironment(string name, ulong otherwise) =>
        ulong.TryParse(Environment.GetEnvironmentVariable(name), out ulong value) ? value : otherwise;
}
