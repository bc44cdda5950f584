using Etcd.Protocol.Raft;
using Etcd.Raft.Tests.Support;

namespace Etcd.Raft.Tests.Node;

/// <summary>Entries that are in a log, and must not count yet.</summary>
public sealed class UnconfirmedEntryTests
{
    private static readonly Message s_append = new() { Type = MessageType.App, From = 1, To = 2, Term = 3, LogTerm = 1, Index = 1 };

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 2)]
    public void Acknowledgement_CountsOnlyInItsTerm(ulong term, ulong committed)
    {
        var leader = TestNode.Leader([1], new HardState(Term: 2, 0, 0));

        leader.Answer(new Message { Type = MessageType.AppResp, From = 2, To = 1, Term = term, Index = 2 });

        Assert.Equal(committed, leader.Core.Log.Committed);
    }

    [Fact]
    public void Follower_CommitsOnlyWhatItsLeaderHasConfirmed()
    {
        var follower = new TestNode(2, [1, 2, 3], [1, 2, 2], new HardState(Term: 2, 0, 0));

        follower.Answer(s_append with { Commit = 3 });

        Assert.Equal(1ul, Assert.Single(follower.Applied).Index);
    }

    [Theory]
    [InlineData(1, RaftRole.Candidate, 1)]
    [InlineData(2, RaftRole.Follower, 2)]
    [InlineData(3, RaftRole.Follower, 3)]
    public void MembershipChanges_WithoutTheirCommitIndex_CountBeforeACampaignExceptTheLast(int changes, RaftRole role, ulong committed)
    {
        var follower = new TestNode(2, [1, 2, 3], [1]);
        Entry[] entries = [.. Enumerable.Range(2, changes).Select(static at => new Entry(3, (ulong)at, EntryType.ConfChange, default))];
        follower.Answer(s_append with { Entries = entries, Commit = 1 });

        follower.Raft.Campaign();

        Assert.Equal((role, committed), (follower.Core.Role, follower.Core.Log.Committed));
    }

    [Fact]
    public void MembershipChange_WaitsForTheDisk_WhileAWriteDoesNot()
    {
        var follower = new TestNode(
            2, [1, 2, 3], [1], configure: static config => config with { AsyncStorageWrites = true, AppliesUnsavedEntries = true });
        Entry[] entries = [new(3, 2, EntryType.Normal, default), new(3, 3, EntryType.ConfChange, default)];
        follower.Raft.Step(s_append with { Entries = entries, Commit = 3 });

        Ready unsaved = follower.Raft.Ready();
        follower.Memory.Append(entries);
        follower.Raft.Step(unsaved.Messages.Single(static message => message.To == RaftIds.AppendThread).Responses[^1]);

        Assert.Equal(2ul, unsaved.CommittedEntries.Span[^1].Index);
        Assert.Equal(3ul, Assert.Single(follower.Raft.Ready().CommittedEntries.ToArray()).Index);
    }
}
