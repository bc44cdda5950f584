using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

/// <summary>A follower of leader 1, one of the voters 1, 2 and 3, hears that a process has ended.</summary>
public sealed class LeaderEndTests
{
    private const ulong Leader = 1, Term = 5;

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Ended_TheLeader_AsksForPreVotesAtOnce(ulong self)
    {
        (RaftNode raft, LeaderEnd end) = Follower(self);
        end.Ended(Leader);
        Assert.Equal(new SoftState(RaftIds.None, RaftRole.PreCandidate), raft.BasicStatus().SoftState);
        Assert.Equal(Term, raft.BasicStatus().HardState.Term);
    }

    [Fact]
    public void Ended_AgainAfterTheLeadersLastMessage_Counts()
    {
        (RaftNode raft, LeaderEnd end) = Follower(2);
        end.Ended(Leader);
        Hear(raft);
        end.Ended(Leader);
        Assert.Equal(RaftRole.PreCandidate, raft.BasicStatus().SoftState.Role);
    }

    [Theory]
    [InlineData(2, 3, 10, RaftRole.PreCandidate)]
    [InlineData(2, 3, 11, RaftRole.Follower)]
    [InlineData(3, 2, 10, RaftRole.Follower)]
    [InlineData(3, 2, 9, RaftRole.PreCandidate)]
    public void TwoPreCandidates_TheWorseOneWithdraws(ulong self, ulong rival, ulong rivalsIndex, RaftRole expected)
    {
        (RaftNode raft, LeaderEnd end) = Follower(self);
        end.Ended(Leader);
        AskForPreVote(raft, rival, rivalsIndex);
        Assert.Equal(expected, raft.BasicStatus().SoftState.Role);
    }

    [Fact]
    public void PreVote_WithAShorterLog_StartsACampaignOnlyWithoutALeader()
    {
        (RaftNode raft, _) = Follower(2);
        AskForPreVote(raft, from: 3, lastIndex: 9);
        Assert.Equal(new SoftState(Leader, RaftRole.Follower), raft.BasicStatus().SoftState);
        raft.ForgetLeader();
        AskForPreVote(raft, from: 3, lastIndex: 9);
        Assert.Equal(RaftRole.PreCandidate, raft.BasicStatus().SoftState.Role);
    }

    [Fact]
    public void Ended_AnotherFollower_ChangesNothing()
    {
        (RaftNode raft, LeaderEnd end) = Follower(2);
        end.Ended(3);
        end.Tick();
        Assert.Equal(new SoftState(Leader, RaftRole.Follower), raft.BasicStatus().SoftState);
    }

    /// <summary>Its listener comes and goes, but it leads.</summary>
    [Fact]
    public void Ended_LeaderThatIsHeardAgain_IsNotDoubtedTwiceInATerm()
    {
        (RaftNode raft, LeaderEnd end) = Follower(2);
        end.Ended(Leader);
        Hear(raft);
        for (int tick = 0; tick < 4; tick++)
            end.Tick();
        end.Ended(Leader);
        end.Tick();
        Assert.Equal(new SoftState(Leader, RaftRole.Follower), raft.BasicStatus().SoftState);
    }

    private static (RaftNode Raft, LeaderEnd End) Follower(ulong self)
    {
        var storage = new MemoryStorage();
        storage.ApplySnapshot(new Snapshot(new SnapshotMetadata(new ConfState { Voters = [1, 2, 3] }, 10, Term), default));
        var config = new RaftConfig { Id = self, Storage = storage, AsyncStorageWrites = true, Applied = 10 };
        var raft = new RaftNode(config with { CheckQuorum = true, PreVote = true, FavorsBestCandidate = true });
        Hear(raft);
        return (raft, new LeaderEnd(raft, self));
    }

    private static void AskForPreVote(RaftNode raft, ulong from, ulong lastIndex) =>
        raft.Step(new Message { Type = MessageType.PreVote, From = from, Term = Term + 1, LogTerm = Term, Index = lastIndex });

    private static void Hear(RaftNode raft) =>
        raft.Step(new Message { Type = MessageType.Heartbeat, From = Leader, To = raft.BasicStatus().Id, Term = Term });
}
