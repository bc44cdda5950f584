using Etcd.Foundation;
using Etcd.Protocol.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>A log from its first entry up to an index. It also stands for the state machine that has applied those entries.</summary>
/// <remarks>All logs of a run grow from one empty log, and equal ones are one object. So a comparison of two logs takes one step.</remarks>
internal sealed class LogPrefix
{
    private readonly List<LogPrefix> _byId;
    private readonly List<LogPrefix> _extensions = [];
    private readonly LogPrefix[] _byIndex;
    private readonly int _changes;

    /// <summary>Creates the empty log of a run.</summary>
    public LogPrefix() => (_byId, _byIndex, Config) = ([this], [this], ConfState.Empty);

    private LogPrefix(LogPrefix before, Entry last)
    {
        (_byId, _byIndex, Last, Id) = (before._byId, [.. before._byIndex, this], last, before._byId.Count);
        _changes = before._changes + (last.Type == EntryType.Normal ? 0 : 1);
        _byId.Add(this);
    }

    public int Id { get; }

    public Entry Last { get; }

    public ulong Index => Last.Index;

    /// <summary>The configuration of the first member that has applied this log; null until then.</summary>
    public ConfState? Config { get; set; }

    public LogPrefix UpTo(ulong index)
    {
        Invariant.Holds(index <= Index, $"gap: index {index} is past the end of log {this}");
        return _byIndex[index];
    }

    public bool Contains(LogPrefix other) => other.Index <= Index && _byIndex[other.Index] == other;

    /// <summary>Counts the membership changes.</summary>
    public int ChangesAfter(ulong index) => _changes - _byIndex[Math.Min(index, Index)]._changes;

    public Entry[] EntriesAfter(ulong index) => [.. _byIndex.Skip((int)index + 1).Select(static prefix => prefix.Last)];

    /// <summary>The entry replaces everything from its index on.</summary>
    public LogPrefix With(Entry entry)
    {
        LogPrefix before = UpTo(entry.Index - 1);
        foreach (LogPrefix known in before._extensions)
        {
            if (known.Last.Term == entry.Term && known.Last.Type == entry.Type && known.Last.Data.Span.SequenceEqual(entry.Data.Span))
                return known;
        }
        before._extensions.Add(new LogPrefix(before, entry));
        return before._extensions[^1];
    }

    public LogPrefix With(Snapshot? snapshot, ReadOnlySpan<Entry> entries = default)
    {
        LogPrefix log = snapshot is null ? this : _byId[BitConverter.ToInt32(snapshot.Data.Span)];
        foreach (Entry entry in entries)
            log = log.With(entry);
        return log;
    }

    public Snapshot ToSnapshot() => new(new SnapshotMetadata(Config ?? ConfState.Empty, Index, Last.Term), BitConverter.GetBytes(Id));

    public static LogPrefix Longer(LogPrefix one, LogPrefix other) => one.Index >= other.Index ? one : other;

    public override string ToString() => $"{Last.Term}/{Index}";
}
