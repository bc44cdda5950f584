using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

public sealed class ElectionBackoffTests
{
    private const int ElectionTicks = 10;
    private const ulong LastIndex = 10;

    /// <summary>A rival without pre-votes begins a new term within two election timeouts, and each term restarts this member's timer.
    /// So a member that rejects the rival must campaign within that time.</summary>
    [Theory]
    [InlineData(LastIndex - 1, RaftRole.PreCandidate)]
    [InlineData(LastIndex, RaftRole.Follower)]
    public void Tick_AfterManyTermsWithoutALeader_WaitsLongerOnlyForACandidateThatGotItsVote(ulong rivalsIndex, RaftRole expected)
    {
        var storage = new MemoryStorage();
        storage.ApplySnapshot(new Snapshot(new SnapshotMetadata(new ConfState { Voters = [1, 2, 3] }, LastIndex, 1), default));
        var raft = new RaftNode(
            new RaftConfig { Id = 1, Storage = storage, Applied = LastIndex, ElectionTick = ElectionTicks, PreVote = true });
        var backoff = new ElectionBackoff(raft, usesPreVote: true);
        for (ulong term = 2; term < 10; term++)
        {
            raft.Step(new Message { Type = MessageType.Vote, From = 2, To = 1, Term = term, LogTerm = 1, Index = rivalsIndex });
            backoff.Tick();
        }

        for (int tick = 0; tick < 2 * ElectionTicks; tick++)
            backoff.Tick();

        Assert.Equal(expected, raft.BasicStatus().SoftState.Role);
    }
}
