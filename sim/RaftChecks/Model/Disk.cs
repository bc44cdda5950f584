using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>What a write-ahead log holds.</summary>
/// <param name="Snapshot">The last snapshot that was received.</param>
internal sealed record DiskContent(HardState State, LogPrefix Log, LogPrefix Snapshot);

/// <summary>A member's write-ahead log. A power cut keeps any number of the records that are not synced, from the oldest on.</summary>
internal sealed class Disk(LogPrefix empty)
{
    private readonly List<DiskContent> _unsynced = [];

    public DiskContent Synced { get; set; } = new(default, empty, empty);

    /// <summary>The content after each record that is not synced.</summary>
    public IReadOnlyList<DiskContent> Unsynced => _unsynced;

    public DiskContent Written => _unsynced.Count > 0 ? _unsynced[^1] : Synced;

    /// <summary>Writes the entries and then the hard state, as etcd's format does.</summary>
    public void Write(in Ready ready, bool isBootstrap)
    {
        DiskContent before = Written;
        // A snapshot counts only together with its hard state, and so do the first entries of a cluster.
        if (ready.Snapshot is not null || isBootstrap)
        {
            _unsynced.Add(new(ready.HardState, before.Log.With(ready.Snapshot, ready.Entries.Span), before.Snapshot.With(ready.Snapshot)));
            return;
        }
        foreach (Entry entry in ready.Entries.Span)
            _unsynced.Add(before with { Log = Written.Log.With(entry) });
        if (!ready.HardState.IsEmpty)
            _unsynced.Add(Written with { State = ready.HardState });
    }

    /// <param name="content">An earlier value of <see cref="Written"/>.</param>
    public void SyncUpTo(DiskContent content)
    {
        Synced = content;
        _unsynced.RemoveRange(0, _unsynced.IndexOf(content) + 1);
    }

    public void CutPower(int keptRecords)
    {
        if (keptRecords > 0)
            Synced = _unsynced[keptRecords - 1];
        _unsynced.Clear();
    }
}
