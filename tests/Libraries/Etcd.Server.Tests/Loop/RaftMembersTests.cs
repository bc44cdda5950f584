using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

public sealed class RaftMembersTests
{
    private readonly RaftNode _raft = new(new RaftConfig { Id = 1, Storage = new MemoryStorage() });

    [Fact]
    public void Follow_AnyList_BecomesTheConfiguration()
    {
        var members = new RaftMembers(_raft, founders: 0);
        ConfState[] lists = [new() { Voters = [1], Learners = [2] }, new() { Voters = [2, 3], Learners = [4] }, new() { Voters = [5] }];

        Assert.Equal(lists, lists.Select((list, at) => members.Follow(new LoopEvent.ConfChanged((ulong)at + 1, list))).ToArray());
    }

    [Fact]
    public void Follow_FirstFoundersEntry_KeepsTheOtherFounders()
    {
        _raft.Bootstrap([new Peer(1, default), new Peer(2, default), new Peer(3, default)]);
        var members = new RaftMembers(_raft, founders: 3);

        Assert.Equal([1ul, 2, 3], members.Follow(new LoopEvent.ConfChanged(1, new ConfState { Voters = [1] })).Voters);
        Assert.Equal([1ul, 2], members.Follow(new LoopEvent.ConfChanged(4, new ConfState { Voters = [1, 2] })).Voters);
    }
}
