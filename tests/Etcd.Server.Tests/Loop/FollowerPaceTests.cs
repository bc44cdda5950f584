using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

/// <summary>A leader of three, whose second follower is behind.</summary>
public sealed class FollowerPaceTests
{
    private const ulong Leader = 1, Quick = 2, Slow = 3;
    private const int SavedTicks = 5, Inflight = 8;

    private readonly MemoryStorage _storage = new();
    private readonly RaftNode _raft;
    private readonly FollowerPace _pace;
    private long? _allowedLag = 4000;

    public FollowerPaceTests()
    {
        _storage.ApplySnapshot(Snapshot.Empty with { Metadata = new(new ConfState { Voters = [Leader, Quick, Slow] }, Index: 1, Term: 1) });
        _storage.SetHardState(new HardState { Term = 1, Commit = 1 });
        _raft = new RaftNode(new RaftConfig { Id = Leader, Storage = _storage, MaxInflightMsgs = Inflight });
        _pace = new FollowerPace(_raft, _storage, () => _allowedLag, catchUpEntries: 50, SavedTicks);
        _raft.Campaign();
        Save();
        Receive(MessageType.VoteResp, Quick, index: 0);
        Receive(MessageType.AppResp, Slow, _storage.LastIndex);
    }

    [Fact]
    public void Follower_BehindByLargeEntries_IsWaitedForUntilItHasCaughtUp()
    {
        Write(entries: 4, bytes: 1000);
        Assert.False(_pace.MustWait());
        Write(entries: 2, bytes: 1000);
        Assert.True(_pace.MustWait());
        Receive(MessageType.AppResp, Slow, _storage.LastIndex - 5);
        Assert.True(_pace.MustWait());
        Receive(MessageType.AppResp, Slow, _storage.LastIndex - 4);
        Assert.False(_pace.MustWait());
    }

    [Fact]
    public void Follower_ThatIsAlwaysBehind_TakesAFifthOfTheTime()
    {
        const int Ticks = 500;
        int waited = 0;
        for (int tick = 0; tick < Ticks; tick++)
        {
            if (_pace.MustWait())
                waited++;
            else
                Write(entries: 10, bytes: 1000);
            _pace.Tick();
            Receive(MessageType.AppResp, Slow, _storage.LastIndex - 9);
        }
        Assert.InRange(waited, Ticks / 5, (Ticks / 5) + SavedTicks);
    }

    [Fact]
    public void Follower_ThatPausesNowAndThen_IsWaitedForAsLongEachTime()
    {
        for (int pause = 0; pause < 3; pause++)
        {
            Write(entries: 6, bytes: 1000);
            int waited = 0;
            for (; waited < 100 && _pace.MustWait(); waited++)
                _pace.Tick();
            Assert.Equal(SavedTicks, waited);
            Receive(MessageType.AppResp, Slow, _storage.LastIndex);
            for (int tick = 0; tick < 100; tick++)
                _pace.Tick();
        }
    }

    [Fact]
    public void Follower_WhoseNextEntryHasLeftTheLog_IsNotWaitedFor()
    {
        // More messages than may be on their way to it.
        for (int i = 0; i < 2 * Inflight; i++)
            Write(entries: 1, bytes: 1000);
        Assert.True(_pace.MustWait());
        _storage.Compact(_storage.LastIndex - 1);
        Assert.False(_pace.MustWait());
    }

    [Fact]
    public void Follower_ThatIsUnreachable_IsNotWaitedFor()
    {
        Write(entries: 6, bytes: 1000);
        _raft.ReportUnreachable(Slow);
        Assert.False(_pace.MustWait());
    }

    [Fact]
    public void Follower_BehindByManySmallEntries_IsNotWaitedFor()
    {
        Write(entries: 60, bytes: 100);
        Assert.False(_pace.MustWait());
    }

    [Fact]
    public void Leader_WithMuchMemory_NeverWaits()
    {
        _allowedLag = null;
        Write(entries: 6, bytes: 1000);
        Assert.False(_pace.MustWait());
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
