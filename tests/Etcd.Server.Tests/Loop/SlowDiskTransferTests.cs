using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

/// <summary>Member 1 leads three and takes a write at each tick. Each disk needs a given number of ticks for an entry.</summary>
public sealed class SlowDiskTransferTests
{
    private const int Hangs = 10_000;

    private readonly MemberOptions _options = new();
    private readonly MemoryStorage _storage = new();
    private readonly List<(int Due, Message Response)> _underWay = [];
    private readonly RaftNode _raft;
    private readonly SlowDiskTransfer _transfer;
    private ulong _lastIndex;
    private int _tick;

    public SlowDiskTransferTests()
    {
        _storage.ApplySnapshot(new Snapshot(new SnapshotMetadata(ConfState.Empty with { Voters = [1, 2, 3] }, 1, 1), default));
        _storage.SetHardState(new HardState(1, 0, 1));
        _raft = new RaftNode(new RaftConfig { Id = 1, Storage = _storage, AsyncStorageWrites = true });
        _transfer = new SlowDiskTransfer(_raft, _options, Logger.None);
        _raft.Campaign();
        foreach (ulong voter in new ulong[] { 1, 2 })
            _raft.Step(new Message { Type = MessageType.VoteResp, From = voter, To = 1, Term = 2 });
        Assert.Null(Run(ticks: 20, 0, 0, 0));
    }

    [Theory]
    [InlineData(Hangs, 0, 0, true)]
    [InlineData(8, 1, 0, true)]
    [InlineData(4, 0, 0, false)] // Slow, but not for long enough.
    [InlineData(8, 8, 8, false)]
    [InlineData(8, 4, 4, false)] // Equal disks whose syncs are out of step.
    [InlineData(Hangs, Hangs, Hangs, false)]
    [InlineData(Hangs, 0, Hangs, false)] // The fast member could not win an election.
    public void Leader_WithSuchDisks_TransfersOnlyToAFastQuorum(int own, int second, int third, bool transfers) =>
        Assert.Equal(transfers, Run(ticks: 200, own, second, third) is not null);

    [Fact]
    public void Leader_WhoseFollowersWereSlowJustNow_Stays()
    {
        Assert.Null(Run(ticks: 10, 0, 5, 5));
        Assert.Null(Run(ticks: 50, Hangs, 0, 0));
    }

    [Fact]
    public void Leader_WithTheSwitchOff_Stays()
    {
        _options.TransfersLeadershipOnSlowDisk = false;
        Assert.Null(Run(ticks: 200, Hangs, 0, 0));
    }

    [Fact]
    public void Successor_OfASlowLeader_StaysForAMinute()
    {
        var predecessor = new SlowDiskTransferTests();
        _transfer.Ordered(predecessor.Run(ticks: 20, Hangs, 0, 0)!);
        Assert.Null(Run(ticks: 590, Hangs, 0, 0));
        Assert.NotNull(Run(ticks: 20, Hangs, 0, 0));
    }

    [Fact]
    public void Successor_ByAnOperatorsOrder_TransfersAtOnce()
    {
        _transfer.Ordered(new Message { Type = MessageType.TimeoutNow, From = 2, To = 1 });
        Assert.NotNull(Run(ticks: 20, Hangs, 0, 0));
    }

    /// <returns>The order to take over, if one is sent.</returns>
    private Message? Run(int ticks, params int[] latencies)
    {
        for (int end = _tick + ticks; _tick < end; _tick++)
        {
            _raft.Propose(new byte[] { 1 });
            foreach (Message message in _raft.Ready().Messages)
            {
                if (message.Type == MessageType.TimeoutNow)
                    return _transfer.Explain(message);
                if (message is { Type: MessageType.StorageAppend, Entries.Count: > 0 })
                    Write(message.Entries[^1].Index, latencies);
            }
            foreach ((_, Message response) in _underWay.Where(one => one.Due == _tick))
                _raft.Step(response);
            _transfer.Tick(_lastIndex);
        }
        return null;
    }

    private void Write(ulong index, int[] latencies)
    {
        _lastIndex = index;
        for (int i = 0; i < latencies.Length; i++)
            _underWay.Add((_tick + latencies[i], new Message { Type = MessageType.AppResp, From = (ulong)i + 1, To = 1, Term = 2, Index = index }));
    }
}
