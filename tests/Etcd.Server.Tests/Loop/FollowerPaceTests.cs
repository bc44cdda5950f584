using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

/// <summary>A leader of three, whose second follower is behind.</summary>
public sealed class FollowerPaceTests
{
    private const ulong Leader = 1, Quick = 2, Slow = 3;
    private const int PatienceTicks = 20;

    private readonly MemoryStorage _storage = new();
    private readonly RaftNode _raft;
    private readonly FollowerPace _pace;
    private long? _allowedLag = 4000;

    public FollowerPaceTests()
    {
        _storage.ApplySnapshot(Snapshot.Empty with { Metadata = new(new ConfState { Voters = [Leader, Quick, Slow] }, Index: 1, Term: 1) });
        _storage.SetHardState(new HardState { Term = 1, Commit = 1 });
        _raft = new RaftNode(new RaftConfig { Id = Leader, Storage = _storage });
        _pace = new FollowerPace(_raft, _storage, () => _allowedLag, catchUpEntries: 50, PatienceTicks);
        _raft.Campaign();
        Save();
        Receive(MessageType.VoteResp, Quick, index: 0);
        Receive(MessageType.AppResp, Slow, _storage.LastIndex);
    }

    [Fact]
    public void Follower_BehindByLargeEntries_IsWaitedForUntilItHasCaughtUp()
    {
        Write(entries: 4, bytes: 1000);
        Assert.False(_pace.MustWait(tick: 0));
        Write(entries: 2, bytes: 1000);
        Assert.True(_pace.MustWait(tick: 0));
        Receive(MessageType.AppResp, Slow, _storage.LastIndex - 5);
        Assert.True(_pace.MustWait(tick: 5 * PatienceTicks));
        Receive(MessageType.AppResp, Slow, _storage.LastIndex - 4);
        Assert.False(_pace.MustWait(tick: 5 * PatienceTicks));
    }

    [Fact]
    public void Follower_ThatStandsStill_IsWaitedForOnlyOnce()
    {
        Write(entries: 6, bytes: 1000);
        Assert.Equal((true, true, false), (_pace.MustWait(0), _pace.MustWait(PatienceTicks), _pace.MustWait(PatienceTicks + 1)));
        Write(entries: 6, bytes: 1000);
        Assert.False(_pace.MustWait(PatienceTicks + 2));
    }

    [Fact]
    public void Follower_ThatIsUnreachable_IsNotWaitedFor()
    {
        Write(entries: 6, bytes: 1000);
        _raft.ReportUnreachable(Slow);
        Assert.False(_pace.MustWait(0));
    }

    [Fact]
    public void Follower_BehindByManySmallEntries_IsNotWaitedFor()
    {
        Write(entries: 60, bytes: 100);
        Assert.False(_pace.MustWait(0));
    }

    [Fact]
    public void Leader_WithMuchMemory_NeverWaits()
    {
        _allowedLag = null;
        Write(entries: 6, bytes: 1000);
        Assert.False(_pace.MustWait(0));
    }

    private void Write(int entries, int bytes)
    {
        for (int i = 0; i < entries; i++)
            Assert.Null(_raft.Propose(new byte[bytes].AsMemory()));
        _pace.Count(entries * bytes);
        Save();
        Receive(MessageType.AppResp, Quick, _storage.LastIndex);
    }

    private void Receive(MessageType type, ulong from, ulong index)
    {
        _raft.Step(new Message { Type = type, From = from, To = Leader, Term = _raft.BasicStatus().HardState.Term, Index = index });
        Save();
    }

    private void Save()
    {
        while (_raft.HasReady)
        {
            _storage.Append(_raft.Ready().Entries.Span);
            _raft.Advance();
        }
    }
}
