using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Feed;

namespace Etcd.Server.Loop;

/// <summary>Which applied entries stay in memory: some for slow followers, and those that subscribers of the feed have not read. Both are
/// bounded in bytes.</summary>
internal sealed class LogRetention(MemoryStorage storage, AppliedFeed feed, LogLimits limits, ulong catchUpEntries)
{
    /// <summary>A snapshot is on disk: the usual moment to let entries go.</summary>
    public void SnapshotSaved(SnapshotMetadata position)
    {
        if (position.Index <= storage.LastIndex)
            storage.CreateSnapshot(position.Index, position.ConfState, data: default, out _);
        Compact(Math.Min(position.Index, storage.LastIndex), position.Index - Math.Min(position.Index, catchUpEntries));
    }

    /// <summary>Lets entries go without waiting for the disk, if a snapshot takes long or the budget has shrunk.</summary>
    /// <remarks>Raft needs only the index of its snapshot: what a peer is sent is taken when it is sent.</remarks>
    /// <param name="appliedIndex">The last entry that is applied and saved.</param>
    /// <param name="unappliedBytes">Of the entries in the storage.</param>
    public void Enforce(ulong appliedIndex, long unappliedBytes)
    {
        long kept = feed.OldestUnread is null ? limits.CatchUpBytes : limits.FeedBytes;
        if (storage.PayloadBytes - unappliedBytes <= kept + Math.Min(kept, limits.SnapshotBytes) || appliedIndex < storage.FirstIndex)
            return;
        storage.CreateSnapshot(appliedIndex, confState: null, data: default, out _);
        Compact(appliedIndex, atLeastTo: 0);
    }

    private void Compact(ulong newest, ulong atLeastTo)
    {
        ulong to = Math.Max(atLeastTo, storage.IndexBefore(newest, limits.CatchUpBytes));
        if (feed.OldestUnread is { } unread && unread <= to)
            to = Math.Min(to, Math.Max(unread - 1, storage.IndexBefore(newest, limits.FeedBytes)));
        if (to >= storage.FirstIndex)
            storage.Compact(to);
    }
}
