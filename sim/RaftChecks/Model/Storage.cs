using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>A member's state machine, and the saved log as Raft reads it.</summary>
internal sealed class Storage(Disk disk) : IRaftStorage, ICompactedLog
{
    private const int EntriesPerRead = 2;

    private readonly SortedDictionary<ulong, (ulong From, bool IsDone)> _readsByFollower = [];
    private MemoryStorage _memory = new();
    private LogPrefix _database = disk.Synced.Log;
    private ulong _purgedIndex;

    public LogPrefix Applied { get; set; } = disk.Synced.Log;

    /// <summary>The followers for whom compacted entries are being read.</summary>
    public IEnumerable<ulong> Readers => _readsByFollower.Where(static read => !read.Value.IsDone).Select(static read => read.Key);

    public bool IsReading => _readsByFollower.Count > 0 && Readers.Any();

    public ulong FirstIndex => _memory.FirstIndex;

    public ulong LastIndex => _memory.LastIndex;

    public ulong MaxInflightBytes => 40;

    /// <summary>Forgets everything that is not on the disk.</summary>
    public void Reload()
    {
        DiskContent saved = disk.Synced;
        Applied = _database = LogPrefix.Longer(_database, saved.Snapshot);
        LogPrefix compacted = LogPrefix.Longer(saved.Log.UpTo(FirstIndex - 1), saved.Snapshot);
        _memory = new MemoryStorage();
        _memory.ApplySnapshot(compacted.ToSnapshot());
        _memory.Append(saved.Log.EntriesAfter(compacted.Index));
        _readsByFollower.Clear();
    }

    public void Append(Snapshot? snapshot, ReadOnlySpan<Entry> entries)
    {
        if (snapshot is not null)
            _memory.ApplySnapshot(snapshot);
        Applied = Applied.With(snapshot);
        _memory.Append(entries);
    }

    /// <summary>Makes the state at an index durable. Entries that leave the memory stay on disk until the next compaction.</summary>
    public void Compact(ulong index, ulong keptEntries)
    {
        _database = LogPrefix.Longer(_database, Applied.UpTo(index));
        _purgedIndex = FirstIndex - 1;
        _memory.Compact(index - Math.Min(index, keptEntries));
    }

    public void FinishRead(ulong follower) => _readsByFollower[follower] = _readsByFollower[follower] with { IsDone = true };

    public (HardState HardState, ConfState ConfState) InitialState() =>
        (disk.Synced.State with { Commit = Math.Max(disk.Synced.State.Commit, Applied.Index) }, Applied.Config!);

    public RaftError? Entries(ulong lo, ulong hi, ulong maxBytes, out ReadOnlyMemory<Entry> entries) =>
        _memory.Entries(lo, hi, maxBytes, out entries);

    public RaftError? Term(ulong index, out ulong term) => _memory.Term(index, out term);

    /// <summary>A state that is ahead of the saved log is unavailable, so that Raft meets both results.</summary>
    public RaftError? Snapshot(out Snapshot snapshot)
    {
        snapshot = Applied.ToSnapshot();
        return disk.Synced.Log.Contains(Applied) ? null : RaftError.SnapshotTemporarilyUnavailable;
    }

    public ulong? TermOf(ulong index) =>
        index >= Math.Max(_purgedIndex, disk.Synced.Snapshot.Index) && index < FirstIndex ? disk.Synced.Log.UpTo(index).Last.Term : null;

    public RaftError? Entries(ulong follower, ulong from, out ReadOnlyMemory<Entry> entries)
    {
        entries = default;
        if (!_readsByFollower.Remove(follower, out (ulong From, bool IsDone) read) || read != (from, true))
        {
            _readsByFollower[follower] = (from, IsDone: false);
            return RaftError.Unavailable;
        }
        entries = disk.Synced.Log.UpTo(Math.Min(from + EntriesPerRead, FirstIndex) - 1).EntriesAfter(from - 1);
        return null;
    }
}
