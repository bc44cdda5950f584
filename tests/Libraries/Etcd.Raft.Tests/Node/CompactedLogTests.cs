using Etcd.Protocol.Raft;
using Etcd.Raft.Tests.Support;

namespace Etcd.Raft.Tests.Node;

/// <summary>A leader whose storage begins at entry 9, and whose earlier entries can be read two at a time.</summary>
public sealed class CompactedLogTests : ICompactedLog
{
    private const ulong Follower = 3, Term = 6;

    private static readonly ulong[] s_terms = [1, 1, 3, 3, 3, 3, 5, 5, 5];

    private readonly TestNode _leader;
    private readonly List<ulong> _asked = [];
    private RaftError? _refusal;
    private ulong _oldest = 1;

    public CompactedLogTests()
    {
        _leader = TestNode.Leader(s_terms, new HardState(5, 0, 9), config => config with { CompactedLog = this });
        _leader.Memory.CreateSnapshot(8, new ConfState { Voters = [1, 2, 3] }, default, out _);
        _leader.Memory.Compact(8);
    }

    public ulong MaxInflightBytes { get; private set; } = ulong.MaxValue;

    public ulong? TermOf(ulong index) => index >= _oldest ? s_terms[index - 1] : null;

    public RaftError? Entries(ulong follower, ulong from, out ReadOnlyMemory<Entry> entries)
    {
        _asked.Add(from);
        entries = _refusal is null ? TestNode.Entries(s_terms).AsMemory((int)from - 1, 2) : default;
        return _refusal;
    }

    [Fact]
    public void Follower_BehindTheStorage_GetsEveryEntry()
    {
        Assert.Equal("App 1/2: 3 4", Print(Reject(hint: 2, hintTerm: 1)));
        Assert.Equal("App 3/4: 5 6, App 3/6: 7 8, App 5/8: 9 10", Print(Accept(4)));
    }

    [Fact]
    public void Follower_WithEntriesOfALostTerm_IsProbedWhereTheLogsAgree() =>
        Assert.Equal("App 1/2: 3 4", Print(Reject(hint: 7, hintTerm: 2)));

    [Fact]
    public void Entries_ThatAreBeingRead_GoWhenTheyAreReported()
    {
        _refusal = RaftError.Unavailable;
        Assert.Empty(Reject(hint: 2, hintTerm: 1));
        _refusal = null;
        _leader.Raft.ReportEntriesRead(Follower);
        Assert.Equal("App 1/2: 3 4", Print(_leader.Settle()));
    }

    [Fact]
    public void Entries_ThatAreRefusedOrGone_BecomeASnapshot()
    {
        _refusal = RaftError.Compacted;
        Assert.Equal(MessageType.Snap, Assert.Single(Reject(hint: 2, hintTerm: 1)).Type);
        _leader.Raft.ReportSnapshot(Follower, SnapshotStatus.Failure);
        (_refusal, _oldest) = (null, 3);
        Assert.Equal(MessageType.Snap, Assert.Single(HeartbeatResponse()).Type);
    }

    [Fact]
    public void Snapshot_NewerThanRaftAskedFor_IsProbedAtItsOwnIndex()
    {
        _refusal = RaftError.Compacted;
        Reject(hint: 2, hintTerm: 1);
        _leader.Raft.ReportSnapshotArrived(Follower, 9);
        Assert.Equal("App 5/9: 10", Print(HeartbeatResponse()));
    }

    [Fact]
    public void Window_Full_SendsOneEmptyAppendForEachHeartbeat()
    {
        MaxInflightBytes = 1;
        Reject(hint: 2, hintTerm: 1);
        Assert.Equal("App 3/4: 5 6", Print(Accept(4)));
        Assert.Equal("App 3/6: ", Print(HeartbeatResponse()));
        _leader.Propose("new");
        Assert.DoesNotContain(_leader.Settle(), static message => message.To == Follower);
    }

    [Fact]
    public void Follower_ThatIsDown_CausesNoReading()
    {
        _refusal = RaftError.Unavailable;
        Reject(hint: 2, hintTerm: 1);
        _leader.Core.Tracker.Progress.Find(Follower)!.RecentActive = false;
        _leader.Propose("new");
        Assert.Equal([3ul], _asked);
    }

    private static string Print(List<Message> sent) => string.Join(", ", sent.Where(static message => message.To == Follower).Select(
        static message =>
            $"{message.Type} {message.LogTerm}/{message.Index}: {string.Join(' ', message.Entries.Select(static entry => entry.Index))}"));

    private static Message From(MessageType type) => new() { Type = type, From = Follower, To = 1, Term = Term };

    private List<Message> Reject(ulong hint, ulong hintTerm) =>
        _leader.Answer(From(MessageType.AppResp) with { Index = 9, Reject = true, RejectHint = hint, LogTerm = hintTerm });

    private List<Message> Accept(ulong index) => _leader.Answer(From(MessageType.AppResp) with { Index = index });

    private List<Message> HeartbeatResponse() => _leader.Answer(From(MessageType.HeartbeatResp));
}
