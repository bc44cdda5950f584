using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Protocol.Raft;
using Etcd.Store.Mvcc.Changes;

namespace Etcd.Archive.History;

/// <summary>Keeps the newest changes that a replay makes to the keys of a query, each with its author.</summary>
/// <param name="mostBytes">Beyond this, and beyond the query's limit, the oldest changes are dropped.</param>
public sealed class ChangeCollector(ChangeQuery query, long mostBytes) : IReplayListener
{
    private readonly Queue<FoundChange> _changes = [];
    private long _bytes, _revision;

    /// <summary>Newest first. A change has no time if its segment was full before the next mark.</summary>
    public IReadOnlyList<FoundChange> Changes => [.. _changes.Reverse()];

    /// <inheritdoc cref="ChangePage.NextRevision"/>
    public long NextRevision { get; private set; }

    // The base knows when the keys last changed, so a search skips the days on which they did not.
    public void Began(ReplayedState state, CancellationToken cancellationToken)
    {
        _revision = state.Kv.AppliedRevision;
        ChangeQuery earlier = query with { Newest = _revision, Limit = 0 };
        NextRevision = ChangeScan.Find(state.Kv, earlier, cancellationToken).NextRevision;
    }

    public void Applied(ReplayedState state, in Entry entry, Mark mark)
    {
        if (state.Kv.AppliedRevision == _revision)
            return;
        _revision = state.Kv.AppliedRevision;
        if (_revision < query.Oldest || EntryWrites.Of(entry) is not { } writes || !writes.MayChange(query))
            return;
        state.Kv.Publish();
        if (ChangeScan.Read(state.Kv, query, _revision) is not { } change)
            return;
        change.Changes.Author = writes.Author;
        if (mark.Index >= entry.Index)
            ChangeLookup.SetTime(change.Changes, mark);
        _changes.Enqueue(change);
        _bytes += change.Bytes;
        while (_changes.Count > query.Limit || (_bytes > mostBytes && _changes.Count > 1))
        {
            FoundChange dropped = _changes.Dequeue();
            (NextRevision, _bytes) = (dropped.Revision, _bytes - dropped.Bytes);
        }
    }
}
